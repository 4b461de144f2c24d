import static java.nio.ByteOrder.BIG_ENDIAN;

import io.aeron.ExclusivePublication;
import io.aeron.Image;
import io.aeron.Publication;
import io.aeron.cluster.codecs.CloseReason;
import io.aeron.cluster.service.ClientSession;
import io.aeron.cluster.service.Cluster;
import io.aeron.cluster.service.ClusteredService;
import io.aeron.logbuffer.Header;
import java.nio.ByteBuffer;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

/**
 * Matches the limit orders of one instrument by price and time, like smallbook/book.go. It answers
 * a message of OUCH Enter Orders with one message, which has an Accepted for each order, and two
 * Executed for each trade. It has no cancels, risk checks, accounts, stored reports, feed or
 * snapshots.
 */
final class Book implements ClusteredService {
    private static final int LEVELS = 1 << 12;
    private static final int SLOTS = 1 << 16;
    private static final int TICK = 100;

    // Each price level is a queue of slots, and each slot holds a resting order. The unused slots
    // form a list that begins at free. Slot 0 ends a list.
    private final int[] first = new int[LEVELS];
    private final int[] last = new int[LEVELS];
    private final int[] next = new int[SLOTS];
    private final int[] open = new int[SLOTS];
    private final int[] owner = new int[SLOTS];
    private int free = 1;

    // No buy order rests above bid, and no sell order below ask.
    private int bid;
    private int ask = LEVELS - 1;
    private long orders;
    private long trades;
    private int lastRef;
    private final UnsafeBuffer answer = new UnsafeBuffer(ByteBuffer.allocateDirect(1 << 18));
    private int answerBytes;
    private Cluster cluster;

    Book() {
        for (int slot = 1; slot < SLOTS - 1; slot++) {
            next[slot] = slot + 1;
        }
    }

    /** Another thread may get an old count, and has to ask again. */
    long trades() {
        return trades;
    }

    /**
     * A client resends its orders after a failover, so an order whose UserRefNum does not increase
     * is skipped. A message without a new order gets the last answer again.
     */
    @Override
    public void onSessionMessage(ClientSession session, long time, DirectBuffer in, int at, int length, Header header) {
        int lastAnswerBytes = answerBytes;
        answerBytes = 0;
        for (int order = at; order < at + length; order += Client.ORDER_BYTES) {
            int ref = in.getInt(order + 1, BIG_ENDIAN);
            if (ref > lastRef) {
                lastRef = ref;
                accept(time, in, order);
                int limit = (int) (in.getLong(order + 18, BIG_ENDIAN) / TICK);
                match(time, ref, in.getByte(order + 5) == 'B', in.getInt(order + 6, BIG_ENDIAN), limit);
            }
        }
        if (answerBytes == 0) {
            answerBytes = lastAnswerBytes;
        }
        cluster.idleStrategy().reset();
        while (mustRetry(session.offer(answer, 0, answerBytes))) {
            cluster.idleStrategy().idle();
        }
    }

    private static boolean mustRetry(long result) {
        return result == Publication.BACK_PRESSURED || result == Publication.ADMIN_ACTION;
    }

    private void match(long time, int ref, boolean buys, int quantity, int limit) {
        int left = quantity;
        while (left > 0 && (buys ? ask <= limit : bid >= limit)) {
            int level = buys ? ask : bid;
            if (first[level] != 0) {
                left -= trade(time, ref, left, level);
            } else if (buys) {
                ask++;
            } else {
                bid--;
            }
        }
        if (left > 0) {
            rest(ref, buys, left, limit);
        }
    }

    /** Executes the incoming order against the oldest order of a level. Returns the quantity. */
    private int trade(long time, int ref, int quantity, int level) {
        int slot = first[level];
        int traded = Math.min(quantity, open[slot]);
        trades++;
        execute(time, owner[slot], traded, level, 'A');
        execute(time, ref, traded, level, 'R');
        open[slot] -= traded;
        if (open[slot] == 0) {
            first[level] = next[slot];
            next[slot] = free;
            free = slot;
        }
        return traded;
    }

    private void rest(int ref, boolean buys, int quantity, int level) {
        int slot = free;
        if (slot == 0) {
            throw new IllegalStateException("the book is full");
        }
        free = next[slot];
        next[slot] = 0;
        open[slot] = quantity;
        owner[slot] = ref;
        if (first[level] == 0) {
            first[level] = slot;
        } else {
            next[last[level]] = slot;
        }
        last[level] = slot;
        if (buys) {
            bid = Math.max(bid, level);
        } else {
            ask = Math.min(ask, level);
        }
    }

    /** Adds an Accepted to the answer. It repeats most fields of the order. */
    private void accept(long time, DirectBuffer in, int at) {
        orders++;
        int to = answerBytes;
        answer.putByte(to, (byte) 'A');
        answer.putLong(to + 1, time, BIG_ENDIAN);
        answer.putBytes(to + 9, in, at + 1, 27);
        answer.putLong(to + 36, orders, BIG_ENDIAN);
        answer.putBytes(to + 44, in, at + 28, 3);
        answer.putByte(to + 47, (byte) 'L');
        answer.putBytes(to + 48, in, at + 31, 16);
        answerBytes += Client.ACCEPTED_BYTES;
    }

    /** Adds an Executed to the answer. */
    private void execute(long time, int ref, int quantity, int level, char liquidity) {
        int at = answerBytes;
        answer.putByte(at, (byte) 'E');
        answer.putLong(at + 1, time, BIG_ENDIAN);
        answer.putInt(at + 9, ref, BIG_ENDIAN);
        answer.putInt(at + 13, quantity, BIG_ENDIAN);
        answer.putLong(at + 17, (long) level * TICK, BIG_ENDIAN);
        answer.putByte(at + 25, (byte) liquidity);
        answer.putLong(at + 26, trades, BIG_ENDIAN);
        answer.putShort(at + 34, (short) 0);
        answerBytes += Client.EXECUTED_BYTES;
    }

    @Override
    public void onStart(Cluster started, Image snapshot) {
        cluster = started;
    }

    @Override
    public void onTakeSnapshot(ExclusivePublication to) {
        throw new UnsupportedOperationException("the book has no snapshots");
    }

    @Override
    public void onSessionOpen(ClientSession session, long time) { }

    @Override
    public void onSessionClose(ClientSession session, long time, CloseReason reason) { }

    @Override
    public void onTimerEvent(long id, long time) { }

    @Override
    public void onRoleChange(Cluster.Role role) { }

    @Override
    public void onTerminate(Cluster terminated) { }
}
