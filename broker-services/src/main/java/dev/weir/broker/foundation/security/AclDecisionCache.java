// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security;

import dev.weir.common.security.Acl;
import dev.weir.common.security.AclEvaluator;
import dev.weir.common.security.AclOperation;
import dev.weir.common.security.AclResourceType;

import org.jspecify.annotations.Nullable;

import java.util.Map;
import java.util.NavigableSet;
import java.util.concurrent.ConcurrentHashMap;

/// Remembers the decisions of [AclEvaluator], because clients repeat the same requests. The cache
/// is cleared whenever the ACLs change or its size reaches [#MAX_ENTRIES]. Thread-safe; never
/// blocks.
final class AclDecisionCache {
    /// Limits the cache to a few megabytes.
    private static final int MAX_ENTRIES = 16_384;

    /// The longest resource name that the map stores. For longer names, the cache keeps only the
    /// last decision, which is enough for a request that checks one topic for many partitions.
    private static final int MAX_NAME_LENGTH = 255;

    private record Request(
            String user, String host, AclOperation operation, AclResourceType type, String name)
            implements Comparable<Request> {
        /// Keeps lookups logarithmic if a client chooses names with the same hash code.
        @Override
        public int compareTo(Request other) {
            return name.compareTo(other.name);
        }
    }

    private record Decisions(NavigableSet<Acl> acls, Map<Request, Boolean> byRequest) {}

    private record Decision(NavigableSet<Acl> acls, Request request, boolean isAllowed) {}

    private volatile @Nullable Decisions current;
    private volatile @Nullable Decision latestLongName;

    /// Returns [AclEvaluator#allows].
    @SuppressWarnings("ReferenceEquality") // An unchanged set keeps its identity.
    boolean allows(
            AclEvaluator evaluator, AclOperation operation, AclResourceType type, String name) {
        var decisions = current;
        if (decisions == null
                || decisions.acls() != evaluator.acls()
                || decisions.byRequest().size() >= MAX_ENTRIES) {
            decisions = new Decisions(evaluator.acls(), new ConcurrentHashMap<>());
            current = decisions;
        }
        var request = new Request(evaluator.user(), evaluator.host(), operation, type, name);
        var known = decisions.byRequest().get(request);
        if (known != null) {
            return known;
        }
        var latest = latestLongName;
        if (latest != null
                && latest.acls() == evaluator.acls()
                && latest.request().equals(request)) {
            return latest.isAllowed();
        }
        boolean isAllowed = evaluator.allows(operation, type, name);
        if (name.length() <= MAX_NAME_LENGTH) {
            decisions.byRequest().put(request, isAllowed);
        } else {
            latestLongName = new Decision(evaluator.acls(), request, isAllowed);
        }
        return isAllowed;
    }
}
