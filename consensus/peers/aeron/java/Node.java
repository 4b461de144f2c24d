import io.aeron.archive.Archive;
import io.aeron.archive.ArchiveThreadingMode;
import io.aeron.archive.client.AeronArchive;
import io.aeron.cluster.ConsensusModule;
import io.aeron.cluster.ElectionState;
import io.aeron.cluster.service.Cluster;
import io.aeron.cluster.service.ClusteredServiceContainer;
import io.aeron.driver.MediaDriver;
import io.aeron.driver.ThreadingMode;
import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.io.InputStreamReader;
import java.util.function.Supplier;
import org.agrona.ErrorHandler;
import org.agrona.concurrent.IdleStrategy;

/**
 * One of three members of an Aeron Cluster on 127.0.0.1, whose service is a Book. Its arguments are
 * MEMBER (0 to 2), PORT, DIRECTORY and THREADS. Aeron's system properties give all other settings.
 *
 * <p>With 4 threads, the media driver, the archive, the consensus module and the service have one
 * each. With 2, only the archive has its own, and with 1 they all share a thread (see OneThread).
 *
 * <p>The node answers each line of its standard input with its status, as JSON. The line
 * "idle HOW WARM" also chooses the idle strategy, and says whether the warm-up has ended.
 */
final class Node {
    static final int MEMBERS = 3;
    static final String UDP = "aeron:udp?interface=127.0.0.1";

    private static final String ANY_PORT = "aeron:udp?endpoint=127.0.0.1:0";
    /** A member has the ports 0 to 4: for clients, consensus, the log, catch-up and the archive. */
    private static final int ARCHIVE_PORT = 4;
    private static final long COLD_NANOS = 1_000_000_000;
    private static final ErrorHandler LOG = e -> System.err.println(Thread.currentThread().getName() + ": " + e);

    private final int member;
    private final int port;
    private final File directory;
    private final int threads;
    private final Book book = new Book();
    private final OneThread shared = new OneThread(this::settled);
    private volatile ConsensusModule.Context consensus;

    private Node(String[] args) {
        member = Integer.parseInt(args[0]);
        port = Integer.parseInt(args[1]);
        directory = new File(args[2]);
        threads = Integer.parseInt(args[3]);
    }

    public static void main(String[] args) throws IOException, ReflectiveOperationException {
        haltOnUncaughtException();
        Timers.shorten();
        Node node = new Node(args);
        node.launchDriver();
        node.launchCluster(node.launchArchive());
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in));
        for (String line = in.readLine(); line != null; line = in.readLine()) {
            String[] words = line.split(" ");
            if (words[0].equals("idle")) {
                Idle.choose(words[1]);
                node.limitElections(Boolean.parseBoolean(words[2]));
            }
            System.out.println(node.status());
        }
        Runtime.getRuntime().halt(0);
    }

    /** Without this, Aeron's threads would keep a broken process alive. */
    static void haltOnUncaughtException() {
        Thread.setDefaultUncaughtExceptionHandler((thread, e) -> {
            e.printStackTrace();
            Runtime.getRuntime().halt(1);
        });
    }

    static String endpoint(int port, int member, int offset) {
        return "127.0.0.1:" + (port + 10 * member + offset);
    }

    private boolean sharesThread() {
        return threads < 4;
    }

    private void launchDriver() {
        MediaDriver driver = MediaDriver.launch(new MediaDriver.Context()
            .errorHandler(LOG)
            .dirDeleteOnStart(true)
            .sharedIdleStrategy(new Idle())
            .threadingMode(sharesThread() ? ThreadingMode.INVOKER : ThreadingMode.SHARED));
        if (sharesThread()) {
            shared.driver.set(driver.sharedAgentInvoker());
            shared.startSpareThreads();
        }
    }

    /** Returns the settings for the archive's clients in this process. */
    private AeronArchive.Context launchArchive() {
        Archive.Context archive = new Archive.Context()
            .errorHandler(LOG)
            .archiveDir(new File(directory, "archive"))
            .recordingEventsEnabled(false)
            .controlChannel("aeron:udp?endpoint=" + endpoint(port, member, ARCHIVE_PORT))
            .replicationChannel(ANY_PORT)
            .idleStrategySupplier(Idle::new)
            .threadingMode(threads == 1 ? ArchiveThreadingMode.INVOKER : ArchiveThreadingMode.SHARED);
        shared.archive.set(Archive.launch(archive).invoker());
        return new AeronArchive.Context()
            .controlRequestChannel(archive.localControlChannel())
            .controlRequestStreamId(archive.localControlStreamId())
            .controlResponseChannel(archive.localControlChannel());
    }

    private void launchCluster(AeronArchive.Context archive) {
        Supplier<IdleStrategy> idle = sharesThread() ? shared::newIdleStrategy : Idle::new;
        ClusteredServiceContainer.launch(new ClusteredServiceContainer.Context()
            .errorHandler(LOG)
            .clusteredService(book)
            .clusterDir(new File(directory, "cluster"))
            .archiveContext(archive.clone())
            .idleStrategySupplier(idle)
            .threadFactory(shared::newServiceThread));
        ConsensusModule.Context module = new ConsensusModule.Context()
            .errorHandler(LOG)
            .clusterMemberId(member)
            .clusterMembers(members())
            .clusterDir(new File(directory, "cluster"))
            .archiveContext(archive.clone().idleStrategy(idle.get()))
            .idleStrategySupplier(idle)
            .useAgentInvoker(sharesThread())
            .ingressChannel("aeron:udp")
            .egressChannel(UDP)
            .replicationChannel(ANY_PORT);
        shared.consensus.set(ConsensusModule.launch(module).conductorAgentInvoker());
        consensus = module;
        limitElections(false);
    }

    /**
     * Gives the steps of an election a second each until the node is warm. A new JVM needs longer
     * than the short timeouts allow, and would begin its election again and again.
     */
    private void limitElections(boolean warm) {
        consensus
            .leaderHeartbeatTimeoutNs(warm ? ConsensusModule.Configuration.leaderHeartbeatTimeoutNs() : COLD_NANOS)
            .electionTimeoutNs(warm ? ConsensusModule.Configuration.electionTimeoutNs() : COLD_NANOS);
    }

    private String members() {
        StringBuilder list = new StringBuilder();
        for (int id = 0; id < MEMBERS; id++) {
            list.append(id);
            for (int offset = 0; offset <= ARCHIVE_PORT; offset++) {
                list.append(',').append(endpoint(port, id, offset));
            }
            list.append('|');
        }
        return list.toString();
    }

    /** Reports whether the node has had an election, and is in none now. */
    private boolean settled() {
        ConsensusModule.Context module = consensus;
        return module != null
            && module.electionCounter().get() > 0
            && module.electionStateCounter().get() == ElectionState.CLOSED.code();
    }

    private String status() {
        return "{\"leads\": " + (consensus.clusterNodeRoleCounter().get() == Cluster.Role.LEADER.code())
            + ", \"ready\": " + settled()
            + ", \"elections\": " + consensus.electionCounter().get()
            + ", \"trades\": " + book.trades() + "}";
    }
}
