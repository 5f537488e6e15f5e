package dev.rollcall.agent.testing.it;

import dev.rollcall.agent.store.peer.PeerProxy;
import dev.rollcall.client.fixture.Await;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.cluster.Member;
import io.etcd.jetcd.maintenance.StatusResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;

/** A cluster of voters that are connected through a {@link PeerProxy}, which can break each direction of each link. */
public final class ProxiedCluster implements AutoCloseable {
    /** Minimum election timeout of the members; the maximum is twice that. */
    public static final long ELECTION_MS = 400;

    private static final long HEARTBEAT_MS = 40;
    private static final long CALL_S = 5;

    private final PeerProxy proxy = new PeerProxy();
    private final List<AgentProcess> agents = new ArrayList<>();
    private final List<Client> clients = new ArrayList<>();
    private final List<String> urls = new ArrayList<>();
    private final Set<Integer> paused = new TreeSet<>();
    private final Set<PeerProxy.Link> broken = new HashSet<>();
    private long[] ids = {};

    /** Term and leader as reported by a member. */
    public record View(long term, int leader) {}

    /** Selects links by the numbers of their members. */
    public interface Links {
        boolean test(int from, int to);
    }

    public ProxiedCluster(Path directory, int voters) {
        List<Integer> clientPorts = TestCluster.ports(voters);
        List<Integer> listening = TestCluster.ports(voters);
        List<Integer> advertised = TestCluster.ports(voters);
        List<String> initial = new ArrayList<>();
        for (int i = 0; i < voters; i++) {
            initial.add("n" + i + "=" + url(advertised.get(i)));
            proxy.listen(advertised.get(i), listening.get(i));
        }
        for (int i = 0; i < voters; i++) {
            urls.add(url(clientPorts.get(i)));
            agents.add(new AgentProcess(
                    "n" + i,
                    directory,
                    List.of(
                            "--name=n" + i,
                            "--data-dir=" + directory.resolve("n" + i),
                            "--listen-client-urls=" + urls.get(i),
                            "--advertise-client-urls=" + urls.get(i),
                            "--listen-peer-urls=" + url(listening.get(i)),
                            "--initial-advertise-peer-urls=" + url(advertised.get(i)),
                            "--initial-cluster=" + String.join(",", initial),
                            "--heartbeat-interval=" + HEARTBEAT_MS,
                            "--election-timeout=" + ELECTION_MS)));
        }
    }

    private static String url(int port) {
        return "http://127.0.0.1:" + port;
    }

    /** Starts all members. Waits until each serves linearizable reads and all IDs are known. */
    public void start() throws Exception {
        agents.forEach(AgentProcess::start);
        for (String url : urls) {
            clients.add(Client.builder()
                    .endpoints(url)
                    .connectTimeout(Duration.ofSeconds(2))
                    .retryMaxAttempts(1)
                    .build());
        }
        for (int i = 0; i < size(); i++) {
            int at = i;
            agents.get(i)
                    .await(
                            "serves requests",
                            () -> clients.get(at)
                                    .getKVClient()
                                    .get(Writers.bytes("x"))
                                    .get(CALL_S, TimeUnit.SECONDS)
                                    .getKvs()
                                    .isEmpty());
        }
        Await.until(
                "all members are listed by name",
                () -> members().stream().noneMatch(member -> member.getName().isEmpty()));
        ids = new long[size()];
        for (Member member : members()) {
            ids[Integer.parseInt(member.getName().substring(1))] = member.getId();
        }
    }

    private List<Member> members() throws Exception {
        return clients.get(0)
                .getClusterClient()
                .listMember()
                .get(CALL_S, TimeUnit.SECONDS)
                .getMembers();
    }

    public int size() {
        return agents.size();
    }

    public AgentProcess agent(int i) {
        return agents.get(i);
    }

    public Client client(int i) {
        return clients.get(i);
    }

    public String clientUrl(int i) {
        return urls.get(i);
    }

    /** Sets how the proxy treats these links. */
    public void set(PeerProxy.Fate fate, Links which) {
        List<PeerProxy.Link> links = links(which);
        if (fate != PeerProxy.Fate.PASS) {
            broken.addAll(links);
        }
        proxy.set(fate, links);
    }

    /** Silently drops all messages between these pairs, in both directions. */
    public void cut(Links pair) {
        set(PeerProxy.Fate.DROP, (from, to) -> pair.test(from, to) || pair.test(to, from));
    }

    public void delay(long ms, Links which) {
        proxy.delay(ms, links(which));
    }

    public void heal() {
        broken.clear();
        proxy.heal();
    }

    /** Whether two members can communicate: both are running and the link works in both directions. */
    public boolean connected(int a, int b) {
        boolean running = !paused.contains(a) && !paused.contains(b);
        return running
                && !broken.contains(new PeerProxy.Link(ids[a], ids[b]))
                && !broken.contains(new PeerProxy.Link(ids[b], ids[a]));
    }

    private List<PeerProxy.Link> links(Links which) {
        List<PeerProxy.Link> links = new ArrayList<>();
        for (int from = 0; from < size(); from++) {
            for (int to = 0; to < size(); to++) {
                if (from != to && which.test(from, to)) {
                    links.add(new PeerProxy.Link(ids[from], ids[to]));
                }
            }
        }
        return links;
    }

    /** Pauses this member's process (SIGSTOP). */
    public void pause(int member) {
        paused.add(member);
        agents.get(member).signal("STOP");
    }

    /** Resumes this member's process (SIGCONT). */
    public void resume(int member) {
        agents.get(member).signal("CONT");
        paused.remove(member);
    }

    public void resumeAll() {
        List.copyOf(paused).forEach(this::resume);
    }

    /** The current view of each running member. */
    public Map<Integer, View> views() throws Exception {
        Map<Integer, View> views = new TreeMap<>();
        for (int i = 0; i < size(); i++) {
            if (!paused.contains(i)) {
                StatusResponse status = clients.get(i)
                        .getMaintenanceClient()
                        .statusMember(urls.get(i))
                        .get(CALL_S, TimeUnit.SECONDS);
                views.put(i, new View(status.getRaftTerm(), number(status.getLeader())));
            }
        }
        return views;
    }

    /** The leader as reported by this member; -1 if there is none. */
    public int leaderReportedBy(int member) throws Exception {
        View view = views().get(member);
        return view == null ? -1 : view.leader();
    }

    private int number(long id) {
        for (int i = 0; i < ids.length; i++) {
            if (ids[i] == id) {
                return i;
            }
        }
        return -1;
    }

    @Override
    public void close() {
        clients.forEach(Client::close);
        agents.forEach(AgentProcess::close);
        proxy.close();
    }
}
