// SPDX-License-Identifier: Apache-2.0
package dev.weir.common.security;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;

/// Indexes the ACL filters of one request, to find the filters that match a given ACL without
/// testing every filter. A search takes logarithmic time, plus time proportional to the number of
/// distinct matching filters.
///
/// The index is a tree with one level for each ACL field, such as the principal or the operation.
/// Resource patterns are matched in the leaves. At each tree node, a search follows at most two
/// branches: the filters that require the ACL's value for the field, and the filters that accept
/// any value. Immutable.
public final class AclFilterIndex {

    /// The branch of the filters that accept any value. Other branches have a prefix.
    private static final String ANY = "";

    /// A distinct filter, and the position at which it first occurs.
    private record Entry(AclFilter filter, int position) {}

    private static final class Node {
        private final Map<String, Node> children = new HashMap<>();

        /// The filters of a leaf by the branch of their resource name. A list has at most one entry
        /// for each [AclFilter.Pattern].
        private final Map<String, List<Entry>> byName = new HashMap<>();

        /// The `MATCH` filters with a name, which also select the wildcard and prefixes.
        private final NavigableMap<String, Entry> byCoveredName = new TreeMap<>();
    }

    private final Node root = new Node();

    /// For each filter, the position of the first one that equals it.
    private final int[] firstPositions;

    /// Builds the index, in time proportional to the size of `filters`.
    public AclFilterIndex(List<AclFilter> filters) {
        firstPositions = new int[filters.size()];
        for (int i = 0; i < firstPositions.length; i++) {
            firstPositions[i] = add(new Entry(filters.get(i), i)).position();
        }
    }

    /// Returns the entry with an equal filter, which is `added` if there was none.
    private Entry add(Entry added) {
        var filter = added.filter();
        var leaf = root;
        for (var key : path(filter)) {
            leaf = leaf.children.computeIfAbsent(key, _ -> new Node());
        }
        if (filter.pattern() == AclFilter.Pattern.MATCH && filter.resourceName().isPresent()) {
            return leaf.byCoveredName.computeIfAbsent(filter.resourceName().get(), _ -> added);
        }
        var entries =
                leaf.byName.computeIfAbsent(branch(filter.resourceName()), _ -> new ArrayList<>());
        for (var entry : entries) {
            if (entry.filter().pattern() == filter.pattern()) {
                return entry;
            }
        }
        entries.add(added);
        return added;
    }

    /// Returns whether at least one filter matches `acl`.
    public boolean matches(Acl acl) {
        return search(root, acl, path(AclFilter.of(acl)), _ -> true);
    }

    /// Returns for each filter, in order, those of `acls` that it matches. Equal filters share one
    /// list.
    public List<List<Acl>> select(Collection<Acl> acls) {
        var matches = new HashMap<Integer, List<Acl>>();
        for (var acl : acls) {
            Predicate<Entry> collect =
                    entry -> {
                        matches.computeIfAbsent(entry.position(), _ -> new ArrayList<>()).add(acl);
                        return false;
                    };
            var _ = search(root, acl, path(AclFilter.of(acl)), collect);
        }
        return Arrays.stream(firstPositions)
                .mapToObj(position -> matches.getOrDefault(position, List.of()))
                .toList();
    }

    /// Passes the filters that match `acl` to `isDone`, and returns true as soon as that does.
    ///
    /// @param path the branches of the ACL's values on the levels below `node`
    private static boolean search(
            @Nullable Node node, Acl acl, List<String> path, Predicate<Entry> isDone) {
        if (node == null) {
            return false;
        }
        if (!path.isEmpty()) {
            var rest = path.subList(1, path.size());
            return search(node.children.get(ANY), acl, rest, isDone)
                    || search(node.children.get(path.getFirst()), acl, rest, isDone);
        }
        var candidates =
                List.of(
                        node.byName.getOrDefault(ANY, List.of()),
                        node.byName.getOrDefault(
                                branch(Optional.of(acl.resourceName())), List.of()));
        for (var entries : candidates) {
            for (var entry : entries) {
                if (entry.filter().matches(acl) && isDone.test(entry)) {
                    return true;
                }
            }
        }
        // The names that a pattern covers are adjacent, and begin at its own name.
        boolean isWildcard =
                acl.patternType() == AclPatternType.LITERAL
                        && acl.resourceName().equals(Acl.WILDCARD);
        for (var entry :
                node.byCoveredName.tailMap(isWildcard ? "" : acl.resourceName()).values()) {
            if (!entry.filter().matches(acl)) {
                return false;
            } else if (isDone.test(entry)) {
                return true;
            }
        }
        return false;
    }

    private static List<String> path(AclFilter filter) {
        return List.of(
                branch(filter.principal()),
                branch(filter.host()),
                branch(filter.resourceType()),
                branch(filter.operation()),
                branch(filter.permission()));
    }

    private static String branch(Optional<?> value) {
        return value.isPresent() ? "=" + value.get() : ANY;
    }
}
