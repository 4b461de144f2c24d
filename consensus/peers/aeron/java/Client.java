import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/**
 * The client of all contestants: one thread that sends OUCH orders. A subclass adds the transport.
 * The first 512 orders rest. After them, a buy at one of 64 prices and a sell that trades take
 * turns. An order counts as answered when its Accepted has arrived.
 *
 * <p>The client reads commands from its standard input, and answers each with a line of JSON:
 *
 * <pre>
 * idle HOW                     chooses how the client waits
 * leader ID                    names the leader, at which the client must be connected
 * run IN_FLIGHT PACKS MILLIS   sends orders for that long, and waits for their answers
 * </pre>
 */
abstract class Client {
    // These are the sizes of the OUCH 5.0 messages without optional fields, in bytes.
    static final int ORDER_BYTES = 47;
    static final int ACCEPTED_BYTES = 64;
    static final int EXECUTED_BYTES = 36;
    /** The offset of the UserRefNum in an Accepted. */
    static final int ACCEPTED_REF = 9;

    private static final int RESTING = 512;
    private static final long KEEP_ALIVE_MILLIS = 50;

    /** The order to send next. The dots are the UserRefNum, the quantity and the price. */
    final ByteBuffer order = ByteBuffer.allocateDirect(ORDER_BYTES)
        .put(0, "O....B....ABC     ........0YPNNbench         \0\0".getBytes(StandardCharsets.US_ASCII));

    /** Whether several orders may share a message. Over TCP the replica decides that. */
    boolean packs;

    /** The times between answers, in ns. With one order in flight, they are the latencies. */
    private final long[] waits = new long[1 << 22];
    // Orders are numbered from 1. The field sent goes back to answered when the client resends.
    private int sent;
    private int highestSent;
    private int answered;
    private int failovers;

    /** Tries to send the field order, and returns false if the transport cannot take it now. */
    abstract boolean offer();

    /** Sends what was offered, and reads what has arrived. Returns 0 if nothing has happened. */
    abstract int poll() throws IOException;

    /** Waits in the chosen way if work is 0. */
    abstract void idle(int work);

    abstract void chooseIdle(String how) throws IOException;

    abstract void moveTo(int leader) throws IOException;

    /** Keeps the session open between two commands. */
    abstract void keepAlive() throws IOException;

    /** Records an Accepted. Only a failover may lose answers, as the small book stores none. */
    final void accepted(int ref) {
        if (ref > answered + 1 && failovers == 0) {
            throw new IllegalStateException("order " + (answered + 1) + " got no answer");
        }
        answered = Math.max(answered, ref);
        sent = Math.max(sent, answered);
    }

    /** Records that the client has lost its replica. The unanswered orders are sent again. */
    final void failedOver() {
        failovers++;
        sent = answered;
    }

    /** Sends the orders up to the number last, and returns how many the transport has taken. */
    private int sendUpTo(int last) {
        int before = sent;
        while (sent < last) {
            int ref = sent + 1;
            boolean sells = ref > RESTING && ref % 2 == 0;
            order.putInt(1, ref);
            order.put(5, (byte) (sells ? 'S' : 'B'));
            order.putInt(6, 100);
            order.putLong(18, 100L * (sells ? 1000 : 1000 + ref / 2 % 64));
            if (!offer()) {
                break;
            }
            sent++;
        }
        highestSent = Math.max(highestSent, sent);
        return sent - before;
    }

    private String run(int inFlight, long millis) throws IOException {
        int answeredBefore = answered;
        int failoversBefore = failovers;
        int count = 0;
        long began = System.nanoTime();
        long stop = began + TimeUnit.MILLISECONDS.toNanos(millis);
        long lastAnswer = began;
        boolean sending = true;
        while (sending || answered < highestSent) {
            int before = answered;
            int work = sendUpTo(sending ? answered + inFlight : highestSent);
            work += poll();
            if (answered > before) {
                long now = System.nanoTime();
                waits[count++] = now - lastAnswer;
                lastAnswer = now;
                sending &= now < stop && count + inFlight < waits.length;
            }
            idle(work);
        }
        Arrays.sort(waits, 0, count);
        return "{\"orders\": " + (answered - answeredBefore)
            + ", \"took\": " + (lastAnswer - began)
            + ", \"p50\": " + waits[count / 2]
            + ", \"p99\": " + waits[(int) (count * 0.99)]
            + ", \"max\": " + waits[count - 1]
            + ", \"failovers\": " + (failovers - failoversBefore)
            + ", \"trades\": " + Math.max(0, answered - RESTING) / 2 + "}";
    }

    private String execute(String[] words) throws IOException {
        switch (words[0]) {
            case "idle":
                chooseIdle(words[1]);
                return "{}";
            case "leader":
                moveTo(Integer.parseInt(words[1]));
                return "{}";
            case "run":
                packs = Boolean.parseBoolean(words[2]);
                return run(Integer.parseInt(words[1]), Long.parseLong(words[3]));
            default:
                throw new IllegalArgumentException("unknown command " + words[0]);
        }
    }

    /** Executes commands until the standard input ends. */
    final void serve() throws IOException, InterruptedException {
        BlockingQueue<String> commands = new LinkedBlockingQueue<>();
        Thread reader = new Thread(() -> {
            new BufferedReader(new InputStreamReader(System.in)).lines().forEach(commands::add);
            Runtime.getRuntime().halt(0);
        });
        reader.setDaemon(true);
        reader.start();
        while (true) {
            String line = commands.poll(KEEP_ALIVE_MILLIS, TimeUnit.MILLISECONDS);
            if (line == null) {
                keepAlive();
            } else {
                System.out.println(execute(line.split(" ")));
            }
        }
    }
}
