// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.admin;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.security.AccessControl;
import dev.weir.broker.foundation.security.Authorizer.Operation;
import dev.weir.broker.foundation.security.Authorizer.Resource;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.common.limits.FairShare;
import dev.weir.common.limits.OwnerLedger;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.metadata.config.GroupConfigPolicy;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.ConfigsImage;

import org.jspecify.annotations.Nullable;

import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/// Keeps one user from configuring so many consumer groups that other users cannot configure any.
///
/// Only a limited number of groups may have their own configuration
/// ([GroupConfigPolicy#maxGroups]), and [FairShare] decides how many of them one user may have. The
/// metadata does not record who configured a group, so the group is counted for every user that is
/// authorized to alter its configuration. Thread-safe.
final class GroupConfigShare {

    /// Everything about a caller on which its permissions depend.
    private record Permissions(ResourceOwner user, String host, Object version) {}

    /// @param alterable the number of configured groups that the caller may alter
    private record Count(ConfigsImage configs, Permissions caller, int total, long alterable) {}

    private final AccessControl access;

    /// The number of each user's additions that the metadata may not show yet.
    @GuardedBy("this")
    private final OwnerLedger inFlight = new OwnerLedger();

    /// Spares a request with many groups from counting again for each of them.
    private volatile @Nullable Count latest;

    GroupConfigShare(AccessControl access) {
        this.access = access;
    }

    /// Runs a change that configures one more group, if that fits the caller's share. Super users
    /// and clients without credentials have no share.
    ///
    /// @throws ApiException `INVALID_CONFIG` if it does not fit
    <T> CompletionStage<T> addGroup(
            ClusterImage image, RequestContext caller, Supplier<CompletionStage<T>> change) {
        var user = caller.owner();
        if (user.kind() != ResourceOwner.Kind.USER) {
            return change.get();
        }
        long earlier = acquire(user);
        try {
            // The user may be sending as many changes through every other node.
            int nodes = Math.max(1, image.brokers().all().size());
            requireRoom(count(image.configs(), caller), user, earlier * nodes + 1);
            return change.get().whenComplete((_, _) -> release(user));
        } catch (RuntimeException e) {
            release(user);
            throw e;
        }
    }

    /// Counts an addition, and returns the number of the user's earlier ones.
    private synchronized long acquire(ResourceOwner user) {
        inFlight.add(user, 1);
        return inFlight.heldBy(user) - 1;
    }

    private synchronized void release(ResourceOwner user) {
        inFlight.add(user, -1);
    }

    private static void requireRoom(Count count, ResourceOwner user, long added) {
        var share = new FairShare(GroupConfigPolicy.maxGroups(count.configs()));
        share.add(user, count.alterable());
        share.add(ResourceOwner.SYSTEM, count.total() - count.alterable());
        if (!share.admits(user, added)) {
            throw new ApiException(
                    ApiError.of(
                            ErrorReason.INVALID_CONFIG,
                            "%d groups have a configuration, and the %d that the caller may alter, with those in progress, have reached their share of %d; delete the values of unused groups, configure fewer at once, or ask a super user to increase group.configs.max"
                                    .formatted(count.total(), count.alterable(), share.limit())));
        }
    }

    @SuppressWarnings("ReferenceEquality") // Each change of a value creates a new image.
    private Count count(ConfigsImage configs, RequestContext caller) {
        var permissions =
                new Permissions(caller.owner(), caller.host(), access.permissionsVersion(caller));
        var count = latest;
        if (count == null || count.configs() != configs || !count.caller().equals(permissions)) {
            var groups = configs.groups();
            long alterable = groups.stream().filter(group -> mayAlter(caller, group)).count();
            count = new Count(configs, permissions, groups.size(), alterable);
            latest = count;
        }
        return count;
    }

    private boolean mayAlter(RequestContext caller, String group) {
        return access.allows(caller, Operation.ALTER_CONFIGS, new Resource.Group(group));
    }
}
