// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.producer;

import dev.weir.common.limits.FairShare;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.common.limits.ResourceUsage;

import org.jspecify.annotations.Nullable;

import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/// Limits the memory that all replicas on a node use for producer state, so that a client that
/// creates many producers cannot displace the producers of other clients.
///
/// Each producer's memory is charged to its [owner][ProducerOwner], the user or client that runs
/// it. A leader knows which client is writing. Followers and log recovery do not, so they read a
/// hash of the owner from the producer id. If the id contains no hash, [UntaggedIdWriter] guesses
/// the owner.
///
/// Each owner may use only part of the limit, its *share* ([FairShare]). If a new producer would
/// exceed that share, the leader refuses the producer, and the client must retry. New transactions
/// are checked in the same way, against a separate limit that is three quarters as large.
///
/// Memory is freed by evicting producers. A producer with an open transaction is never evicted.
/// Other producers are evicted when they expire, or earlier in three cases:
///
/// - An owner has been refused a new producer. It loses its *idle* producers: those whose [time to
///   retry a batch][ProducerStates#RETRY_WINDOW_MS] has passed.
/// - The largest owner, by memory used, has almost reached its share. It loses its idle producers.
/// - Total usage exceeds 15/16 of the limit, which is possible because followers and log recovery
///   cannot refuse a producer. To keep room for other owners, the largest owner loses its oldest
///   producers even if they are not idle (see [DroppedProducers]).
///
/// If no owner holds more than 1/8 of the limit, the last two cases evict from all owners.
///
/// Each replica evicts on its own, so a new leader may not know an idle producer that the previous
/// leader knew.
///
/// Thread-safe and deterministic. An ordinary append of a known producer does not need the lock.
public final class ProducerStateBudget {

    /// The name of the resource in a [ResourceUsage].
    public static final String RESOURCE = "producer-state";

    /// The estimated heap usage of a producer that has an open transaction in a partition. Other
    /// producers count with their [encoded size][ProducerEntryCodec].
    public static final int OPEN_TRANSACTION_BYTES = 384;

    /// The estimated heap usage of the accounting for one owner tag in one partition.
    static final int HOLDING_BYTES = 160;

    /// The same for one owner tag on the node.
    private static final int ACCOUNT_BYTES = 384;

    /// The typical size of a producer with one batch.
    private static final int NEW_PRODUCER_BYTES = 28;

    /// An owner is large if it holds more than the limit divided by this. Among many small owners,
    /// the largest may be the only one whose producers are still in use.
    static final int LARGE_OWNER_DIVISOR = 8;

    private static final long IDLE_CHECK_INTERVAL_MS = 1_000;

    /// [#evictIdle] lets the largest owner grow by the limit divided by this.
    private static final int HEADROOM_DIVISOR = 12;

    /// The charge for one partition's producers with one tag.
    ///
    /// @param evictableBytes the memory of those without an open transaction
    /// @param openCount the number of the others
    record Charge(long evictableBytes, int openCount) {
        static final Charge NONE = new Charge(0, 0);

        long openBytes() {
            return (long) openCount * OPEN_TRANSACTION_BYTES;
        }

        long bytes() {
            return equals(NONE) ? 0 : HOLDING_BYTES + evictableBytes + openBytes();
        }
    }

    /// The producers with one tag.
    private static final class Account {
        final int tag;
        long bytes;
        long evictableBytes;

        /// The [placeholder][ProducerOwner#placeholder] whose share the account counts for.
        ResourceOwner payer;

        /// Absent until a client with the payer's tag starts a producer on this node.
        @Nullable ResourceOwner name;

        Account(int tag) {
            this.tag = tag;
            this.payer = ProducerOwner.placeholder(tag);
        }
    }

    private record SizedTable(ProducerTable table, long bytes) {}

    private final FairShare producers;
    private final FairShare transactions;
    private final Map<Integer, Account> accounts = new HashMap<>();
    private final Set<ProducerTable> tables = new LinkedHashSet<>();
    private final UntaggedIdWriter untaggedIdWriter = new UntaggedIdWriter();

    /// The tags whose new producers were refused since the last check for idle producers.
    private final Set<Integer> refusedTags = new HashSet<>();

    /// Held by the thread that removes an excess. It is taken before the lock of a table.
    private final Object excessLock = new Object();

    private long evictableBytes;
    private volatile boolean hasExcess;
    private volatile long lastIdleCheckMs;

    /// @param limitBytes the limit for the node; at least [#OPEN_TRANSACTION_BYTES]
    public ProducerStateBudget(long limitBytes) {
        this.producers = new FairShare(limitBytes);
        this.transactions = new FairShare(limitBytes / 4 * 3);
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
        var name = recordedName(placeholder);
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

    private synchronized @Nullable ResourceOwner recordedName(ResourceOwner placeholder) {
        for (var account : accounts.values()) {
            if (account.name != null && account.payer.equals(placeholder)) {
                return account.name;
            }
            if (account.name != null && account.payer.withoutClientId().equals(placeholder)) {
                return account.name.withoutClientId();
            }
        }
        return null;
    }

    /// Notes the name that belongs to the writer's tag.
    synchronized void recordName(ProducerOwner writer) {
        var account = accounts.get(writer.tag());
        if (account != null && writer.tag() != ProducerOwner.NO_TAG) {
            account.name = writer.owner();
        }
    }

    /// Returns whether a leader may start one more transaction of the writer.
    synchronized boolean admitsTransaction(ProducerOwner writer) {
        return transactions.admits(ProducerOwner.placeholder(writer.tag()), OPEN_TRANSACTION_BYTES);
    }

    /// Returns whether a leader may add one more producer of the writer, and evicts idle producers
    /// if that helps. The caller must not hold the lock of a table.
    ///
    /// @param nowMs the wall-clock time
    boolean admitProducer(ProducerOwner writer, long producerId, long nowMs) {
        var placeholder = ProducerOwner.placeholder(writer.tag());
        synchronized (this) {
            recordName(writer);
            if (ProducerOwner.tagOf(producerId) == ProducerOwner.NO_TAG) {
                untaggedIdWriter.onNewProducer(writer, producerId, nowMs);
                assignUntagged(nowMs);
            }
            if (producers.admits(placeholder, NEW_PRODUCER_BYTES)) {
                return true;
            }
            refusedTags.add(writer.tag());
            var untagged = accounts.get(ProducerOwner.NO_TAG);
            if (untagged != null && untagged.payer.equals(placeholder)) {
                refusedTags.add(ProducerOwner.NO_TAG);
            }
        }
        evictIdle(nowMs);
        synchronized (this) {
            return producers.admits(placeholder, NEW_PRODUCER_BYTES);
        }
    }

    /// Lets the account of untagged ids count for their main writer, while that account is large.
    private void assignUntagged(long nowMs) {
        var account = accounts.get(ProducerOwner.NO_TAG);
        if (account == null) {
            return;
        }
        var writer = isLarge(account.bytes) ? untaggedIdWriter.get(nowMs) : ProducerOwner.UNKNOWN;
        producers.add(account.payer, -account.bytes);
        account.payer = ProducerOwner.placeholder(writer.tag());
        account.name = writer.owner();
        producers.add(account.payer, account.bytes);
    }

    private boolean isLarge(long bytes) {
        return bytes > limitBytes() / LARGE_OWNER_DIVISOR;
    }

    /// Evicts idle producers of the largest owner if it is close to its share, and of the owners
    /// that were refused. Does nothing if it has run within the last second. The caller must not
    /// hold the lock of a table.
    ///
    /// @param nowMs the wall-clock time
    public void evictIdle(long nowMs) {
        if (Math.abs(nowMs - lastIdleCheckMs) < IDLE_CHECK_INTERVAL_MS) {
            return;
        }
        Set<Integer> refused;
        IntPredicate owners;
        List<ProducerTable> all;
        synchronized (this) {
            lastIdleCheckMs = nowMs;
            assignUntagged(nowMs);
            refused = Set.copyOf(refusedTags);
            refusedTags.clear();
            var largest = producers.used() > limitBytes() / 2 ? largestAccount() : null;
            if (largest != null
                    && !producers.admits(largest.payer, limitBytes() / HEADROOM_DIVISOR)) {
                owners = selectionFor(largest).or(refused::contains);
            } else if (refused.isEmpty()) {
                return;
            } else {
                owners = refused::contains;
            }
            all = List.copyOf(tables);
        }
        boolean hasEvicted = false;
        for (var table : all) {
            hasEvicted |= table.evictIdle(owners, nowMs);
        }
        if (!hasEvicted && !refused.isEmpty()) {
            for (var table : all) {
                // Untagged producers may belong to others, who would have to wait if dropped.
                var _ =
                        table.dropProbablyIdle(
                                tag -> tag != ProducerOwner.NO_TAG && refused.contains(tag), nowMs);
            }
        }
    }

    /// Removes producers of any partition until the usage is within the limit, or only open
    /// transactions remain. The caller must not hold the lock of a table.
    ///
    /// @param nowMs the wall-clock time
    public void evictExcess(long nowMs) {
        if (!hasExcess) {
            return;
        }
        synchronized (excessLock) {
            boolean hasRemoved = hasExcess;
            while (hasRemoved && isAboveTarget()) {
                hasRemoved = removeFromLargestOwner(nowMs);
            }
        }
    }

    /// The target is below the usage at which an excess begins, so that passes are rare.
    private synchronized boolean isAboveTarget() {
        return producers.used() > limitBytes() - limitBytes() / 32 * 3;
    }

    private boolean removeFromLargestOwner(long nowMs) {
        IntPredicate owners;
        List<ProducerTable> all;
        synchronized (this) {
            var largest = largestAccount();
            if (largest == null) {
                return false;
            }
            owners = selectionFor(largest);
            all = List.copyOf(tables);
        }
        var sized =
                all.stream()
                        .map(table -> new SizedTable(table, table.evictableBytes(owners)))
                        .sorted(Comparator.comparingLong(SizedTable::bytes).reversed())
                        .toList();
        // Partitions with few of these producers are spared, because a tag may be shared.
        var large =
                sized.stream()
                        .filter(it -> it.bytes() >= sized.getFirst().bytes() / LARGE_OWNER_DIVISOR)
                        .map(SizedTable::table)
                        .toList();
        return removeToTarget(all, table -> table.evictIdle(owners, nowMs))
                || removeToTarget(large, table -> table.dropProbablyIdle(owners, nowMs))
                || removeToTarget(large, table -> table.dropOldest(owners, nowMs));
    }

    /// Applies a removal to one table after the other, and returns whether it had any effect.
    private boolean removeToTarget(List<ProducerTable> order, Predicate<ProducerTable> removal) {
        boolean hasRemoved = false;
        for (var table : order) {
            if (isAboveTarget()) {
                hasRemoved |= removal.test(table);
            }
        }
        return hasRemoved;
    }

    /// Selects the account's tag if its owner is large, and otherwise all tags.
    private IntPredicate selectionFor(Account largest) {
        int largestTag = largest.tag;
        return isLarge(ownerBytes(largest)) ? tag -> tag == largestTag : _ -> true;
    }

    /// Returns the largest account of the largest owner, among those with something to evict.
    private @Nullable Account largestAccount() {
        return accounts.values().stream()
                .filter(account -> account.evictableBytes > 0)
                .max(
                        Comparator.comparingLong(this::ownerBytes)
                                .thenComparingLong(account -> account.bytes)
                                .thenComparingInt(account -> account.tag))
                .orElse(null);
    }

    private long ownerBytes(Account account) {
        return producers.usedBy(account.payer.withoutClientId());
    }

    synchronized void add(ProducerTable table) {
        tables.add(table);
    }

    synchronized void remove(ProducerTable table) {
        tables.remove(table);
    }

    /// Replaces a table's charge for one tag. The caller holds the table's lock.
    synchronized void update(int tag, Charge before, Charge after) {
        var account = accounts.computeIfAbsent(tag, Account::new);
        long change = after.bytes() - before.bytes() + (account.bytes == 0 ? ACCOUNT_BYTES : 0);
        // An account without producers holds only its own overhead.
        boolean isNowEmpty = account.bytes + change == ACCOUNT_BYTES;
        if (isNowEmpty) {
            change -= ACCOUNT_BYTES;
            accounts.remove(tag);
        }
        account.bytes += change;
        producers.add(account.payer, change);
        if (after.openCount() != before.openCount()) {
            transactions.add(
                    tag == ProducerOwner.NO_TAG ? ResourceOwner.UNKNOWN : account.payer,
                    after.openBytes() - before.openBytes());
        }
        account.evictableBytes += after.evictableBytes() - before.evictableBytes();
        evictableBytes += after.evictableBytes() - before.evictableBytes();
        hasExcess = producers.used() > limitBytes() - limitBytes() / 16 && evictableBytes > 0;
    }
}
