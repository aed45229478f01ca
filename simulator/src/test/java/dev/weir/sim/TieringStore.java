// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.remote.store.ObjectListing;
import dev.weir.remote.store.ObjectStore;
import dev.weir.remote.store.ObjectStoreException;
import dev.weir.remote.store.StoreOperation;
import dev.weir.remote.store.StoredObject;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.IntConsumer;

/// The object store of a [TieringSimulation]. A request can fail before or after it takes effect,
/// take effect long after it has failed, or return corrupt bytes. During a slow request, the rest
/// of the simulation continues, including faults and the jobs of other leaders.
final class TieringStore implements ObjectStore {

    static final int MAX_LATE_MS = 800;
    private static final int LISTED_OBJECTS = 16;

    private final SimulationEngine engine;
    private final TieringCounters counters;
    private final TieringBucket bucket;
    private final TieringChecker checker;
    private final IntConsumer runFor;
    private int faultsPerMille;
    private long outageEndMs;
    private boolean isWaiting;
    private boolean isAborted;

    /// @param runFor runs the simulation for some milliseconds
    TieringStore(
            SimulationEngine engine,
            TieringCounters counters,
            TieringBucket bucket,
            TieringChecker checker,
            IntConsumer runFor) {
        this.engine = engine;
        this.counters = counters;
        this.bucket = bucket;
        this.checker = checker;
        this.runFor = runFor;
        faultsPerMille = engine.pick(0, 20, 50, 150);
    }

    void beginOutage(int durationMs) {
        outageEndMs = engine.nowMs() + durationMs;
    }

    /// Fails the request that is waiting, because its sender no longer exists.
    void abortSlowRequest() {
        isAborted = isWaiting;
    }

    /// Must follow each job, so that the next one is not aborted.
    void onJobEnded() {
        isAborted &= isWaiting;
    }

    void endFaults() {
        faultsPerMille = 0;
        outageEndMs = 0;
    }

    @Override
    public void put(String key, List<ByteBuffer> content) {
        var bytes = ByteBuffer.allocate(content.stream().mapToInt(ByteBuffer::remaining).sum());
        content.forEach(part -> bytes.put(part.duplicate()));
        change(
                StoreOperation.PUT,
                key,
                () -> {
                    checker.onPut(key);
                    bucket.put(key, bytes.array());
                });
    }

    @Override
    public void delete(String key) {
        change(
                StoreOperation.DELETE,
                key,
                () -> {
                    checker.onDelete(key);
                    bucket.objects().remove(key);
                });
    }

    @Override
    public byte[] get(String key, int maxBytes) {
        begin(StoreOperation.GET, key);
        var stored = bucket.objects().get(key);
        if (stored == null) {
            throw new ObjectStoreException.NotFound(StoreOperation.GET, key);
        }
        var bytes = stored.clone();
        if (engine.chance(faultsPerMille / 2)) {
            counters.corruptReads++;
            trace("corrupt GET", key);
            bytes[engine.nextInt(bytes.length)] ^= 1;
        }
        return bytes;
    }

    @Override
    public void getRange(String key, long position, List<ByteBuffer> targets) {
        var bytes = get(key, Integer.MAX_VALUE);
        int from = (int) position;
        for (var target : targets) {
            target.put(target.position(), bytes, from, target.remaining());
            from += target.remaining();
        }
    }

    @Override
    public ObjectListing list(String prefix, Optional<String> continuation) {
        begin(StoreOperation.LIST, prefix);
        var listed = new ArrayList<StoredObject>();
        for (var object :
                bucket.objects()
                        .subMap(
                                continuation.orElse(prefix),
                                false,
                                prefix + Character.MAX_VALUE,
                                false)
                        .entrySet()) {
            if (listed.size() == LISTED_OBJECTS) {
                return new ObjectListing(listed, Optional.of(listed.getLast().key()));
            }
            listed.add(new StoredObject(object.getKey(), object.getValue().length, 0));
        }
        return new ObjectListing(listed, Optional.empty());
    }

    @Override
    public List<String> listDirectories(String prefix) {
        begin(StoreOperation.LIST, prefix);
        return bucket.objects().keySet().stream()
                .filter(key -> key.startsWith(prefix))
                .map(key -> key.substring(prefix.length(), key.indexOf('/', prefix.length())))
                .distinct()
                .toList();
    }

    @Override
    public boolean putIfAbsent(String key, byte[] content) {
        throw new UnsupportedOperationException("uploads must not rely on conditional writes");
    }

    private void change(StoreOperation operation, String key, Runnable effect) {
        begin(operation, key);
        Runnable traced =
                () -> {
                    trace(operation.name(), key);
                    effect.run();
                };
        if (engine.chance(faultsPerMille)) {
            counters.lateRequests++;
            trace("late " + operation, key);
            engine.schedule(engine.pick(0, 60, 300, MAX_LATE_MS), "late request", traced);
            throw new ObjectStoreException.Unavailable(operation, key, "timeout");
        }
        traced.run();
    }

    private void begin(StoreOperation operation, String key) {
        if (!isWaiting && !isAborted && engine.chance(faultsPerMille / 4)) {
            counters.slowRequests++;
            trace("slow " + operation, key);
            isWaiting = true;
            runFor.accept(engine.pick(25, 25, 100, 400));
            isWaiting = false;
        }
        if ((isAborted && !isWaiting)
                || engine.nowMs() < outageEndMs
                || engine.chance(faultsPerMille / 2)) {
            throw new ObjectStoreException.Unavailable(operation, key, "the store is down");
        }
    }

    private void trace(String event, String key) {
        if (engine.isTracing()) {
            engine.trace(
                    event + " " + key.replaceFirst(".*/0/", "").replaceAll("\\b0+(\\d)", "$1"));
        }
    }
}
