// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.admin.access;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.error.MessageSanitizer;
import dev.weir.broker.foundation.security.AccessControl;
import dev.weir.broker.foundation.security.Authorizer.Operation;
import dev.weir.broker.foundation.security.Authorizer.Resource;
import dev.weir.broker.foundation.security.DeniedResource;
import dev.weir.broker.foundation.security.Principal;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.common.limits.FairShare;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.common.security.Acl;
import dev.weir.common.security.AclDelegation;
import dev.weir.common.security.AclEvaluator;
import dev.weir.common.security.AclFilter;
import dev.weir.common.security.AclFilterIndex;
import dev.weir.common.security.AclPatternType;
import dev.weir.metadata.controller.core.ControllerCommand.SecurityCommand;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.NavigableSet;

/// Decides which ACLs the caller of one request may list or change.
///
/// A caller with the required permission on the cluster resource has access to all ACLs. A caller
/// that only has Weir's `GRANT` permission on some resources, such as topics, may manage ACLs for
/// those resources within the rules of [AclDelegation].
///
/// A failed check throws [ApiException]. Immutable.
final class AclAuthority {
    /// The maximum number of ACLs or filters in a delegated change. It bounds the work of the
    /// checks.
    private static final int MAX_DELEGATED_ITEMS = SecurityCommand.MAX_ACLS;

    /// The number of ACLs in the cluster that the delegated administrators share. The cluster's
    /// administrators can create more.
    private static final int MAX_ACLS_FOR_DELEGATES = 50_000;

    private final AccessControl access;
    private final RequestContext caller;
    private final NavigableSet<Acl> acls;

    /// Null if the caller has the permission on the cluster.
    private final @Nullable AclDelegation delegation;

    private AclAuthority(
            AccessControl access,
            RequestContext caller,
            NavigableSet<Acl> acls,
            @Nullable AclDelegation delegation) {
        this.access = access;
        this.caller = caller;
        this.acls = acls;
        this.delegation = delegation;
    }

    /// Checks that the caller has `onCluster`, or `GRANT` on some resource.
    ///
    /// @param acls all ACLs of the cluster
    static AclAuthority require(
            AccessControl access,
            RequestContext caller,
            Operation onCluster,
            NavigableSet<Acl> acls) {
        if (!access.allows(caller, onCluster, new Resource.Cluster())
                && !caller.principal().equals(Principal.ANONYMOUS)) {
            var delegation =
                    new AclDelegation(
                            new AclEvaluator(acls, caller.principal().name(), caller.host()));
            if (delegation.hasGrant()) {
                return new AclAuthority(access, caller, acls, delegation);
            }
        }
        access.requireCluster(caller, onCluster);
        return new AclAuthority(access, caller, acls, null);
    }

    /// Returns whether the caller may see `acl`.
    boolean shows(Acl acl) {
        return delegation == null || delegation.administers(acl);
    }

    /// Checks that the caller may create all of `created`, whose hosts must be canonical.
    void requireCreatable(List<Acl> created) {
        if (delegation == null) {
            return;
        }
        requireChangeable(delegation, created);
        if (!fitsShare(created.size())) {
            throw new ApiException(
                    ApiError.of(
                            ErrorReason.INVALID_REQUEST,
                            "the cluster has %d ACLs, and those of the caller's resources have reached their share of %d; delete some, or use ALTER on the cluster"
                                    .formatted(acls.size(), MAX_ACLS_FOR_DELEGATES)));
        }
    }

    /// Returns whether the ACLs that the caller administers may grow, by [FairShare].
    private boolean fitsShare(int added) {
        // Counting is needed only if they would not fit even if all ACLs were the caller's.
        return fitsShare(acls.size(), added)
                || fitsShare(acls.stream().filter(this::shows).count(), added);
    }

    private boolean fitsShare(long administered, int added) {
        var share = new FairShare(MAX_ACLS_FOR_DELEGATES);
        share.add(caller.owner(), administered);
        share.add(ResourceOwner.SYSTEM, acls.size() - administered);
        return share.admits(caller.owner(), added);
    }

    /// Returns filters that select those matches of `filters` that the caller may see, and checks
    /// that it may delete all of them. The controller's ACLs may be newer than this node's, so a
    /// delegated administrator gets one exact filter for each ACL.
    List<AclFilter> restrict(List<AclFilter> filters) {
        if (delegation == null) {
            return filters;
        }
        requireFewItems(filters.size());
        var index = new AclFilterIndex(filters);
        var matches = acls.stream().filter(index::matches).filter(this::shows).toList();
        requireChangeable(delegation, matches);
        return matches.stream().map(AclFilter::of).toList();
    }

    private void requireChangeable(AclDelegation rules, List<Acl> changed) {
        requireFewItems(changed.size());
        for (var acl : changed) {
            var missing = rules.findMissing(acl);
            if (missing.isPresent()) {
                var pattern =
                        acl.resourceName()
                                + (acl.patternType() == AclPatternType.PREFIXED ? "*" : "");
                throw access.deny(
                        caller,
                        "change an ACL for %s on %s %s, because it lacks %s on some of these resources or from some of the ACL's hosts"
                                .formatted(
                                        acl.operation(),
                                        acl.resourceType(),
                                        MessageSanitizer.quote(pattern),
                                        missing.get()),
                        DeniedResource.CLUSTER);
            }
        }
    }

    private static void requireFewItems(int count) {
        if (count > MAX_DELEGATED_ITEMS) {
            throw new ApiException(
                    ApiError.of(
                            ErrorReason.INVALID_REQUEST,
                            "the request concerns %d ACLs or filters, and the limit without ALTER on the cluster is %d; split it"
                                    .formatted(count, MAX_DELEGATED_ITEMS)));
        }
    }
}
