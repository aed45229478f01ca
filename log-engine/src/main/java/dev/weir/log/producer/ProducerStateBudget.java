// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.producer;

import dev.weir.common.FairShare;
import dev.weir.common.ResourceOwner;
import dev.weir.common.ResourceUsage;

import org.jspecify.annotations.Nullable;

import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.Stream;

/// Limits the memory of the producer state of all replicas on a node.
///
/// The state is charged to [owner tags][ProducerOwner]: on a leader to that of the client that
/// writes, and otherwise to the one in the producer id.
///
/// - A leader admits a new producer if the [FairShare] of its owner allows it, after evicting
///   [idle][#MIN_IDLE_MS] producers if necessary. Otherwise the client must retry. An owner's own
///   new producers thus do not displace one that may still retry a batch.
/// - Followers and recovery cannot reject a batch. Above fifteen sixteenths of the limit, the least
///   recently active producer of the largest owner is evicted even if it is not idle. The last
///   sixteenth stays free, so that smaller owners are always admitted.
/// - Idle producers of the largest owner are evicted shortly before it reaches its share. An owner
///   is therefore at its share, and reported, only because of producers that are in use.
/// - Expired producers of any owner are evicted before idle ones. While no owner is
///   [large][#LARGE_OWNER_DIVISOR], all owners together take the place of the largest.
/// - A producer with an open transaction is never evicted. Leaders admit new transactions by a
///   second [FairShare], of three quarters of the limit.
///
/// Thread-safe and deterministic. An ordinary append of a known producer does not need the lock.
public final class ProducerStateBudget {

    /// The name of the resource in a [ResourceUsage].
    public static final String RESOURCE = "producer-state";

    /// The estimated heap usage of one producer in one partition, with five batches.
    public static final int PRODUCER_BYTES = 512;

    /// The same for a producer that has an open transaction.
    public static final int OPEN_TRANSACTION_BYTES = 768;

    /// The time without a write after which a producer is idle, in milliseconds. It is the default
    /// `delivery.timeout.ms`, after which a producer no longer retries.
    public static final long MIN_IDLE_MS = 120_000;

    /// An owner is large if it holds more than the limit divided by this. Among many small owners,
    /// the largest may be the only one whose producers are still in use.
    static final int LARGE_OWNER_DIVISOR = 8;

    private static final long IDLE_CHECK_INTERVAL_MS = 1_000;

    /// [#evictIdle] lets the largest owner grow by the limit divided by this.
    private static final int HEADROOM_DIVISOR = 12;

    /// What one producer of one partition is charged.
    ///
    /// @param activeMs the time of its last write when it was charged; it may have written since
    /// @param lastAppendMs like `activeMs`, but never estimated from a batch's timestamp
    /// @param serial identifies the charge, and orders those with equal times
    record Charge(
            ProducerTable table,
            long producerId,
            int tag,
            long activeMs,
            long lastAppendMs,
            boolean hasOpenTransaction,
            long serial) {}

    private static final Comparator<Charge> LEAST_RECENT_FIRST =
            Comparator.comparingLong(Charge::activeMs).thenComparingLong(Charge::serial);

    /// The producers with one tag.
    private static final class Account {
        final ResourceOwner placeholder;
        final TreeSet<Charge> evictable = new TreeSet<>(LEAST_RECENT_FIRST);
        long bytes;

        /// Absent until a client with this tag starts a producer or a transaction on this node.
        @Nullable ResourceOwner name;

        Account(int tag) {
            this.placeholder = ProducerOwner.placeholder(tag);
        }
    }

    /// A user with one account, or an address with one for each tag of its client ids.
    private static final class Owner {
        final int tag;
        final Map<Integer, Account> accounts = new TreeMap<>();
        long bytes;
        int evictableCount;

        Owner(int tag) {
            this.tag = tag;
        }
    }

    private final FairShare producers;
    private final FairShare transactions;
    private final long evictionBytes;
    private final Map<Integer, Owner> owners = new HashMap<>();

    /// The owners that have a producer without an open transaction, the largest first.
    private final TreeSet<Owner> evictableOwners =
            new TreeSet<>(
                    Comparator.<Owner>comparingLong(owner -> -owner.bytes)
                            .thenComparingInt(owner -> owner.tag));

    /// The accounts that have such a producer, by their least recently active one.
    private final TreeSet<Account> evictableAccounts =
            new TreeSet<>(
                    Comparator.comparing(
                            (Account account) -> account.evictable.first(), LEAST_RECENT_FIRST));

    private long lastSerial;
    private volatile boolean mustEvict;
    private volatile long lastIdleCheckMs;

    /// @param limitBytes the limit for the node; at least [#OPEN_TRANSACTION_BYTES]
    public ProducerStateBudget(long limitBytes) {
        this.producers = new FairShare(limitBytes);
        this.transactions = new FairShare(limitBytes / 4 * 3);
        this.evictionBytes = limitBytes - limitBytes / 16;
    }

    /// Returns the estimated heap usage of all producers.
    public synchronized long usedBytes() {
        return producers.used();
    }

    /// Returns the limit for the node.
    public long limitBytes() {
        return producers.limit();
    }

    /// Returns the usage and the largest owners. An owner whose name is not known on this node is
    /// listed by its tag, such as `#4711`.
    ///
    /// @param knownUsers supplies user names, for the tags of users who have not written here
    public ResourceUsage usage(Supplier<Stream<String>> knownUsers) {
        ResourceUsage usage;
        synchronized (this) {
            usage = ResourceUsage.of(RESOURCE, producers);
        }
        return new ResourceUsage(
                RESOURCE,
                usage.usedBytes(),
                usage.limitBytes(),
                withNames(usage.owners(), knownUsers),
                withNames(usage.clientIds(), knownUsers));
    }

    private List<FairShare.Holding> withNames(
            List<FairShare.Holding> holdings, Supplier<Stream<String>> knownUsers) {
        return holdings.stream()
                .map(it -> new FairShare.Holding(nameOf(it.owner(), knownUsers), it.amount()))
                .toList();
    }

    private ResourceOwner nameOf(ResourceOwner placeholder, Supplier<Stream<String>> knownUsers) {
        if (placeholder.name().isEmpty()) {
            return placeholder;
        }
        int tag = ProducerOwner.tagOfPlaceholder(placeholder);
        var name = recordedName(tag, !placeholder.clientId().isEmpty());
        if (name != null || placeholder.kind() != ResourceOwner.Kind.USER) {
            return name == null ? placeholder : name;
        }
        return knownUsers
                .get()
                .map(ResourceOwner::user)
                .filter(user -> new ProducerOwner(user).tag() == tag)
                .findFirst()
                .orElse(placeholder);
    }

    private synchronized @Nullable ResourceOwner recordedName(int tag, boolean isClientId) {
        if (isClientId) {
            var account = account(tag);
            return account == null ? null : account.name;
        }
        var owner = owners.get(tag);
        if (owner != null) {
            for (var account : owner.accounts.values()) {
                if (account.name != null) {
                    return account.name.withoutClientId();
                }
            }
        }
        return null;
    }

    /// Returns whether a leader may start one more transaction of the writer.
    synchronized boolean admitsTransaction(ProducerOwner writer) {
        return transactions.admits(ProducerOwner.placeholder(writer.tag()), OPEN_TRANSACTION_BYTES);
    }

    /// Returns whether a leader may add one more producer of the writer, and evicts idle producers
    /// if that helps. The caller must not hold the lock of a table.
    ///
    /// @param nowMs the wall-clock time
    boolean admitProducer(ProducerOwner writer, long nowMs) {
        var placeholder = ProducerOwner.placeholder(writer.tag());
        while (true) {
            Charge idle;
            synchronized (this) {
                var own = account(writer.tag());
                if (own != null) {
                    own.name = writer.owner();
                }
                if (producers.admits(placeholder, PRODUCER_BYTES)) {
                    return true;
                }
                idle = nextIdle(nowMs);
                idle = idle == null ? oldestIfIdle(own, nowMs) : idle;
            }
            if (idle == null) {
                return false;
            }
            idle.table().evict(idle);
        }
    }

    /// Returns an expired producer of any owner, or else an idle one of the [#nextAccount].
    private @Nullable Charge nextIdle(long nowMs) {
        if (evictableAccounts.isEmpty()) {
            return null;
        }
        var oldest = evictableAccounts.first().evictable.first();
        return nowMs - oldest.lastAppendMs() >= ProducerStates.EXPIRATION_MS
                ? oldest
                : oldestIfIdle(nextAccount(), nowMs);
    }

    private static @Nullable Charge oldestIfIdle(@Nullable Account account, long nowMs) {
        if (account == null || account.evictable.isEmpty()) {
            return null;
        }
        var oldest = account.evictable.first();
        // A time far in the future is from before the clock was set back.
        boolean isIdle =
                oldest.activeMs() <= nowMs - MIN_IDLE_MS || oldest.activeMs() > nowMs + MIN_IDLE_MS;
        return isIdle ? oldest : null;
    }

    /// Evicts producers of any partition until the usage is within the limit, or only open
    /// transactions remain. The caller must not hold the lock of a table.
    public void evictExcess() {
        while (mustEvict) {
            Charge oldest;
            synchronized (this) {
                var next = mustEvict ? nextAccount() : null;
                if (next == null) {
                    return;
                }
                oldest = next.evictable.first();
            }
            oldest.table().evict(oldest);
        }
    }

    /// Evicts idle producers of the largest owner while it is close to its share. Does nothing if
    /// it has run within the last second, unless [#evictExcess] would evict producers that may be
    /// in use. The caller must not hold the lock of a table.
    ///
    /// @param nowMs the wall-clock time
    public void evictIdle(long nowMs) {
        if (!mustEvict && Math.abs(nowMs - lastIdleCheckMs) < IDLE_CHECK_INTERVAL_MS) {
            return;
        }
        lastIdleCheckMs = nowMs;
        while (true) {
            Charge idle;
            synchronized (this) {
                var largest = largestAccount();
                if (largest == null
                        || producers.admits(largest.placeholder, limitBytes() / HEADROOM_DIVISOR)) {
                    return;
                }
                idle = nextIdle(nowMs);
            }
            if (idle == null) {
                return;
            }
            idle.table().evict(idle);
        }
    }

    /// Returns the account that loses a producer next: the largest if its owner is large, and
    /// otherwise the one with the least recently active producer.
    private @Nullable Account nextAccount() {
        if (evictableOwners.isEmpty()) {
            return null;
        }
        return evictableOwners.first().bytes > limitBytes() / LARGE_OWNER_DIVISOR
                ? largestAccount()
                : evictableAccounts.first();
    }

    /// Returns the largest account of the largest owner, among those with something to evict.
    private @Nullable Account largestAccount() {
        if (evictableOwners.isEmpty()) {
            return null;
        }
        Account largest = null;
        for (var account : evictableOwners.first().accounts.values()) {
            if (!account.evictable.isEmpty()
                    && (largest == null || account.bytes > largest.bytes)) {
                largest = account;
            }
        }
        return largest;
    }

    private @Nullable Account account(int tag) {
        var owner = owners.get(ProducerOwner.withoutClientId(tag));
        return owner == null ? null : owner.accounts.get(tag);
    }

    /// Charges an entry, and releases its previous charge. The caller holds the table's lock.
    synchronized Charge charge(
            ProducerTable table, ProducerEntry entry, int tag, ProducerOwner writer) {
        var charge =
                new Charge(
                        table,
                        entry.producerId,
                        tag,
                        entry.activeMs,
                        entry.lastAppendMs,
                        entry.hasOpenTransaction,
                        ++lastSerial);
        var account = update(charge, 1);
        if (writer.tag() == tag) {
            account.name = writer.owner();
        }
        if (entry.charge != null) {
            release(entry.charge);
        }
        return charge;
    }

    synchronized void release(Charge charge) {
        var _ = update(charge, -1);
    }

    /// @param sign 1 to add the charge, or -1 to remove it
    private Account update(Charge charge, int sign) {
        var owner = owners.computeIfAbsent(ProducerOwner.withoutClientId(charge.tag()), Owner::new);
        var account = owner.accounts.computeIfAbsent(charge.tag(), Account::new);
        long bytes =
                (long) sign
                        * (charge.hasOpenTransaction() ? OPEN_TRANSACTION_BYTES : PRODUCER_BYTES);
        evictableOwners.remove(owner);
        if (!account.evictable.isEmpty()) {
            evictableAccounts.remove(account);
        }
        owner.bytes += bytes;
        account.bytes += bytes;
        producers.add(account.placeholder, bytes);
        if (charge.hasOpenTransaction()) {
            transactions.add(account.placeholder, bytes);
        } else if (sign > 0) {
            account.evictable.add(charge);
            owner.evictableCount++;
        } else {
            account.evictable.remove(charge);
            owner.evictableCount--;
        }
        if (owner.evictableCount > 0) {
            evictableOwners.add(owner);
        }
        if (!account.evictable.isEmpty()) {
            evictableAccounts.add(account);
        }
        if (account.bytes == 0) {
            owner.accounts.remove(charge.tag());
        }
        if (owner.bytes == 0) {
            owners.remove(owner.tag);
        }
        mustEvict = producers.used() > evictionBytes && !evictableOwners.isEmpty();
        return account;
    }
}
