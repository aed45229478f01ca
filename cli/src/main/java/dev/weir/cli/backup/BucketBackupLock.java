// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup;

import dev.weir.remote.store.ObjectStore;
import dev.weir.remote.store.ObjectStoreException;
import dev.weir.time.Clock;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Locale;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;

/// The lock of the `weir backup create` that writes to a bucket (ADR 0068).
///
/// Each writer stores an object whose name, the *token*, is above all tokens that it has listed.
/// The highest token holds the lock. The object contains an expiry time, which a thread renews, and
/// a new writer gives up if that time has not passed.
///
/// A wrong clock or a paused process can make a writer lose the lock while it runs.
/// [BucketBackupStorage] therefore relies only on the order of the tokens. Thread-safe.
final class BucketBackupLock implements AutoCloseable {
    static final String DIRECTORY = "backup.locks/";
    static final long LEASE_MS = 60_000;

    private static final String ACQUIRE = "lock the backup";
    private static final long RENEWAL_INTERVAL_MS = LEASE_MS / 6;
    private static final Pattern TOKEN = Pattern.compile("\\d{10}-[0-9a-f]{16}(-\\d+)?");

    private final ObjectStore store;
    private final String location;
    private final Clock clock;
    private final String token;
    private final ScheduledExecutorService renewer =
            Executors.newSingleThreadScheduledExecutor(
                    Thread.ofPlatform().name("weir-backup-lock").daemon().factory());

    private BucketBackupLock(ObjectStore store, String location, Clock clock, String token) {
        this.store = store;
        this.location = location;
        this.clock = clock;
        this.token = token;
    }

    /// @param fenced the directories whose names start with tokens. The new token is above those
    ///   too, in case an operator has deleted the lock
    /// @throws BackupException if another writer holds the lock
    static BucketBackupLock acquire(
            ObjectStore store,
            String location,
            ClusterRetrier retrier,
            Clock clock,
            List<String> fenced) {
        // Each request is retried on its own, because a second attempt would find the first's lock.
        var earlier = retrier.call(ACQUIRE, () -> tokens(store, DIRECTORY));

        if (!earlier.isEmpty()) {
            var key = DIRECTORY + earlier.last();
            var expiry =
                    ByteBuffer.wrap(
                            retrier.call(ACQUIRE, () -> store.getRange(key, 0, Long.BYTES)));
            long remainingMs = expiry.getLong() - clock.wallMs();
            // A much later expiry comes from a wrong clock, and must not block all further runs.
            if (remainingMs > 0 && remainingMs <= 10 * LEASE_MS) {
                throw new BackupException(
                        "%s is in use by another 'weir backup create': wait until it has finished; if it was killed, its lock expires in %d s"
                                .formatted(location, Math.ceilDiv(remainingMs, 1000)));
            }
        }
        var used = new TreeSet<>(earlier);
        fenced.forEach(each -> used.addAll(retrier.call(ACQUIRE, () -> tokens(store, each))));
        long generation = used.isEmpty() ? 1 : Long.parseLong(used.last().substring(0, 10)) + 1;
        var lock =
                new BucketBackupLock(
                        store,
                        location,
                        clock,
                        String.format(
                                Locale.ROOT,
                                "%010d-%016x",
                                generation,
                                ThreadLocalRandom.current().nextLong()));
        try {
            retrier.run(ACQUIRE, () -> lock.expireAt(clock.wallMs() + LEASE_MS));
            earlier.forEach(each -> retrier.run(ACQUIRE, () -> store.delete(DIRECTORY + each)));
        } catch (BackupException | ObjectStoreException e) {
            lock.close();
            throw e;
        }
        var _ =
                lock.renewer.scheduleWithFixedDelay(
                        lock::renew,
                        RENEWAL_INTERVAL_MS,
                        RENEWAL_INTERVAL_MS,
                        TimeUnit.MILLISECONDS);
        return lock;
    }

    private static SortedSet<String> tokens(ObjectStore store, String directory) {
        var tokens = new TreeSet<String>();
        store.forEach(directory, each -> tokens.add(each.key().substring(directory.length())));
        tokens.removeIf(TOKEN.asMatchPredicate().negate());
        return tokens;
    }

    String token() {
        return token;
    }

    /// Confirms that every later holder will see the objects that this one has written so far.
    ///
    /// @throws BackupException if another writer has taken the lock
    void requireHeld() {
        var tokens = tokens(store, DIRECTORY);
        if (tokens.isEmpty() || !tokens.last().equals(token)) {
            throw new BackupException(
                    "another 'weir backup create' has taken the lock of %s, so this run has stopped: the backup is intact; run only one at a time"
                            .formatted(location));
        }
    }

    private void renew() {
        tryExpireAt(clock.wallMs() + LEASE_MS);
    }

    private void tryExpireAt(long timeMs) {
        try {
            expireAt(timeMs);
        } catch (ObjectStoreException _) {
            // The earlier expiry applies, which cannot damage the backup.
        }
    }

    private void expireAt(long timeMs) {
        store.put(DIRECTORY + token, ByteBuffer.allocate(Long.BYTES).putLong(timeMs).array());
    }

    /// Releases the lock. The object stays, so that the next token is higher.
    @Override
    public void close() {
        renewer.close();
        tryExpireAt(0);
    }
}
