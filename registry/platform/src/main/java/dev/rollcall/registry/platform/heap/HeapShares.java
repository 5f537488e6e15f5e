package dev.rollcall.registry.platform.heap;

import dev.rollcall.registry.platform.runtime.Platform;

/**
 * Maximum heap use of each part of the agent. Large heaps use fixed sizes; small heaps are divided proportionally.
 *
 * <p>What a member holds for long fits its heap: {@link #poolBytes} and {@link #unpooledBytes}. The other shares are for
 * requests in flight, and overlap: the bytes of a pending command are also those of its uncommitted entry.
 *
 * @param heapBytes maximum size of the heap
 * @param acceptedRequestBytes size of a request that the shares must allow, whatever the heap; 0 for none
 */
public record HeapShares(long heapBytes, long acceptedRequestBytes) {
    private static final long MIB = 1 << 20;
    /** Memory of an open call or stream, with its HTTP/2 state; measured and rounded up. */
    private static final long CALL_BYTES = 16 << 10;
    /** Memory of a connection; measured and rounded up. */
    private static final long CONNECTION_BYTES = 64 << 10;

    /** An idle agent with its registrations, and one message of the largest size that is being decoded. */
    private static final long BASE_BYTES = 15 * MIB;

    /** An idle member, measured. */
    static final long IDLE_BYTES = 10 * MIB;

    private static final long SMALL_HEAP_BYTES = 128 * MIB;
    private static final long MAX_COUNT = 100_000;

    /** Size of a response without its value. */
    private static final long RESPONSE_OVERHEAD_BYTES = 64 << 10;

    /** The shares of this process's heap. */
    public static HeapShares ofThisProcess() {
        return of(Platform.CURRENT.heapBytes());
    }

    /** The shares of a heap of this size. */
    public static HeapShares of(long heapBytes) {
        return new HeapShares(heapBytes, 0);
    }

    /** Returns shares that allow requests of this size and leave a quarter of the command memory for small requests. */
    public HeapShares withRequestBytes(long requestBytes) {
        return new HeapShares(heapBytes, requestBytes);
    }

    /** The largest request that this heap allows: its value must fit into a read response, which counts twice. */
    public long requestBytes() {
        return readResponseBytes() / 2 - RESPONSE_OVERHEAD_BYTES;
    }

    /** The sum of the parts of the {@link HeapPool}. A quarter of what they could have is left to requests in flight. */
    public long poolBytes() {
        return Math.max(indexBytes() + tableBytes(true) + poolReserveBytes(), (heapBytes - unpooledBytes()) / 4 * 3);
    }

    /** The end of the pool, which only the agent itself and authenticated users may use. */
    public long poolReserveBytes() {
        return heapBytes / 16;
    }

    /** What watches and xDS may each take even from a full pool. */
    public long minSubscriptionBytes() {
        return heapBytes / 32;
    }

    /** What a member holds for long outside the pool. The list of nodes takes half of the share of agents. */
    long unpooledBytes() {
        long caches = valueCacheBytes() + eventCacheBytes() + logCacheBytes() + sharedListBytes() + sharedEventBytes();
        return IDLE_BYTES + caches + historyBytes() + agentListBytes() / 2;
    }

    /** A small heap needs its space for data. */
    private long cacheBytes(long maxBytes, int part) {
        return Math.min(maxBytes, heapBytes / (heapBytes < SMALL_HEAP_BYTES ? 2 * part : part));
    }

    /** Pending commands. */
    public long commandBytes() {
        return Math.max(Math.min(256 * MIB, heapBytes / 16), acceptedRequestBytes / 3 * 4 + RESPONSE_OVERHEAD_BYTES);
    }

    /** Uncommitted entries in a leader's log. */
    public long uncommittedBytes() {
        return Math.max(Math.min(64 * MIB, heapBytes / 32), acceptedRequestBytes + RESPONSE_OVERHEAD_BYTES);
    }

    /** Changes that wait for the state file. */
    public long unflushedBytes() {
        return heapBytes / 8;
    }

    /** Large read responses under construction. Each counts twice, for the objects and their encoding. */
    public long readResponseBytes() {
        return heapBytes / 8;
    }

    /** Data from the store that responses to commands hold until they are sent. Counts twice as well. */
    public long writeResponseBytes() {
        return heapBytes / 32;
    }

    /** Unsent responses and incomplete requests. */
    public long clientBufferBytes() {
        return Math.min(512 * MIB, heapBytes / 8);
    }

    /** Recent log entries cached for followers. */
    public long logCacheBytes() {
        return cacheBytes(4 * MIB, 32);
    }

    /** Cached values. */
    public long valueCacheBytes() {
        return cacheBytes(64 * MIB, 16);
    }

    /** Recent events cached for watchers. */
    public long eventCacheBytes() {
        return cacheBytes(4 * MIB, 32);
    }

    /** Watches and pending lease renewals on the streams of all clients. */
    public long streamBytes() {
        return heapBytes / 16;
    }

    /**
     * Instances in the endpoint table. They are most of what a client agent holds besides the {@link #BASE_BYTES} of any agent.
     *
     * @param withStore whether the agent is a member or can become one
     */
    public long tableBytes(boolean withStore) {
        long share = withStore ? heapBytes / 5 : heapBytes / 8 * 3;
        return Math.max(MIB, Math.min(share, (heapBytes - BASE_BYTES) / 2));
    }

    /** The copies of all other sites. An agent that imports sites holds their instances once more. */
    public long siteBytes() {
        return heapBytes / 12;
    }

    /** The keys of frameworks at the agent that adopts and publishes them, with their records. They are part of the pool. */
    public long frameworkKeyBytes() {
        return heapBytes / 3;
    }

    /** An encoded event that is kept for further event streams. */
    public long sharedEventBytes() {
        return heapBytes / 128;
    }

    /** Subscriptions of xDS clients. */
    public long xdsBytes() {
        return heapBytes / 8;
    }

    /** Index for filtered queries. */
    public long catalogBytes() {
        return heapBytes / 8;
    }

    /** Values in incomplete requests and unsent responses of Consul's key-value API. */
    public long consulValueBytes() {
        return heapBytes / 16;
    }

    /** Request bodies of the JSON gateway. */
    public long gatewayRequestBytes() {
        return heapBytes / 32;
    }

    /** Responses of the JSON gateway that are being sent. */
    public long gatewayResponseBytes() {
        return heapBytes / 16;
    }

    /** The index of the store. While a snapshot is installed there are two. */
    public long indexBytes() {
        return heapBytes / 3;
    }

    /** Instances in an endpoint table that was given no limit, such as that of a command. */
    public long defaultTableBytes() {
        return heapBytes / 4;
    }

    /** Services that register themselves with this agent. */
    public long registrationBytes() {
        return Math.max(2 * MIB, Math.min(heapBytes / 16, 32 * MIB));
    }

    /** Each collection of the history. */
    public long historyBytes() {
        return heapBytes / 16;
    }

    /** One list of agents, and the elected agent's view of them. */
    public long agentListBytes() {
        return heapBytes / 16;
    }

    /** Bodies of requests for instances of other agents. */
    public long instanceRequestBytes() {
        return heapBytes / 64;
    }

    /** Request bodies of Consul's API, and those of Eureka's. */
    public long consulRequestBytes() {
        return heapBytes / 32;
    }

    /** Encoded lists of Consul's API that are kept for further clients. */
    public long sharedListBytes() {
        return Math.min(4 * MIB, heapBytes / 32);
    }

    /** Cached DNS records. They are softly referenced. */
    public long dnsCacheBytes() {
        return heapBytes / 16;
    }

    /** TCP connections of DNS clients. */
    public long dnsConnectionBytes() {
        return heapBytes / 16;
    }

    /** Number of records that a DNS response holds in memory at once. As JSON, one takes up to 2 KiB. */
    public long dnsRecords() {
        return heapBytes / 32_768;
    }

    /** One page of a list that the etcd client reads. */
    public long listPageBytes() {
        return heapBytes / 32;
    }

    /** Events of one revision that the etcd client delivers together. */
    public long revisionEventBytes() {
        return Math.max(4 * MIB, heapBytes / 16);
    }

    /** Number of instances with heartbeats whose ports an agent probes. Each takes less than 1 KiB. */
    public int guardedPorts() {
        return (int) Math.min(10_000, heapBytes / 32_768);
    }

    /** A response of Eureka's API that is kept for further clients, and the instances that have left. The former is softly referenced. */
    public long eurekaCacheBytes() {
        return heapBytes / 64;
    }

    /** Number of open calls and streams of all clients. */
    public long openCalls() {
        return Math.min(MAX_COUNT, heapBytes / CALL_BYTES);
    }

    /** Number of queries over all services that are passed to a voter. Each has a connection with unread parts. */
    public int forwardedQueries() {
        return (int) (connections() / 4);
    }

    /** Number of connections of all clients. */
    public long connections() {
        return Math.min(MAX_COUNT, heapBytes / CONNECTION_BYTES);
    }
}
