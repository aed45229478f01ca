// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.admin.access;

import dev.weir.address.IpLiterals;
import dev.weir.broker.foundation.security.AccessControl;
import dev.weir.broker.foundation.security.Authorizer.Operation;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.foundation.security.authn.CertificateUserMapper;
import dev.weir.broker.service.admin.access.SecurityCommandSubmitter.ItemType;
import dev.weir.common.security.Acl;
import dev.weir.common.security.AclFilter;
import dev.weir.common.security.AclFilterIndex;
import dev.weir.common.security.AclPermission;
import dev.weir.common.security.AclResourceType;
import dev.weir.common.security.SecurityValidator;
import dev.weir.metadata.controller.core.CommandResult;
import dev.weir.metadata.controller.core.ControllerCommand.SecurityCommand;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.Stream;

/// Creates, deletes and lists ACLs. As in Kafka, changes require `ALTER` on the cluster, and
/// listing requires `DESCRIBE`. Weir also has a `GRANT` permission, which delegates the management
/// of ACLs for specific resources; [AclAuthority] defines its rules.
///
/// A large request is not atomic, because it is written as several metadata batches. `DENY` ACLs
/// are therefore created before `ALLOW` ACLs and deleted after them, so that a partly applied
/// request never permits something that is forbidden both before and after the request.
///
/// A change completes when this node has applied it. Every method throws [ApiException] if it
/// rejects the whole request. Thread-safe.
public final class AclService {
    private static final ItemType<AclFilter> FILTERS =
            new ItemType<>(
                    SecurityValidator::filter,
                    Comparator.comparing(
                            filter -> filter.permission().equals(Optional.of(AclPermission.DENY))),
                    SecurityCommand.MAX_ITEMS);

    private static final ItemType<Acl> ACLS =
            new ItemType<>(
                    acl -> SecurityValidator.acl(acl).or(() -> checkHost(acl.host())),
                    Comparator.comparing(acl -> acl.permission() == AclPermission.ALLOW),
                    SecurityCommand.MAX_ACLS);
    private static final int MAX_WARNINGS = 10;

    private final AccessControl access;
    private final SecurityCommandSubmitter commands;
    private final CertificateUserMapper certificates;
    private final boolean hasTls;

    /// The result of creating ACLs.
    ///
    /// @param warnings why some of the ACLs may apply to nobody, for up to ten principals
    public record Creation(long metadataOffset, List<String> warnings) {}

    /// The result of deleting ACLs.
    ///
    /// @param deleted for each filter, in order, the deleted ACLs that it matches
    /// @param outcomes the error of each filter
    public record Deletion(List<List<Acl>> deleted, ItemOutcomes outcomes) {}

    /// @param hasTls whether the node has `tls.dir`, without which no client has a name
    public AclService(
            AccessControl access,
            SecurityCommandSubmitter commands,
            CertificateUserMapper certificates,
            boolean hasTls) {
        this.hasTls = hasTls;
        this.certificates = certificates;
        this.access = access;
        this.commands = commands;
    }

    /// Creates the valid ACLs, and reports `INVALID_REQUEST` for the others. An ACL that exists
    /// already succeeds. Hosts are stored in canonical form.
    ///
    /// Kafka's response has no place for a warning, so this also refuses a new ACL about which
    /// [#createAll] would warn.
    public CompletionStage<ItemOutcomes> create(List<Acl> acls, RequestContext caller) {
        var existing = commands.image().security().acls();
        Function<Acl, Optional<String>> unusable =
                acl -> existing.contains(acl) ? Optional.empty() : findUnusable(acl);
        var strict =
                new ItemType<Acl>(
                        acl -> ACLS.validator().apply(acl).or(() -> unusable.apply(acl)),
                        ACLS.order(),
                        ACLS.perCommand());
        return submit(acls, strict, caller);
    }

    private CompletionStage<ItemOutcomes> submit(
            List<Acl> acls, ItemType<Acl> type, RequestContext caller) {
        var authority = authority(Operation.ALTER, caller);
        var canonical = acls.stream().map(acl -> acl.withHost(canonicalHost(acl.host()))).toList();
        authority.requireCreatable(canonical);
        return commands.submitAll(canonical, type, SecurityCommand.CreateAcls::new, caller);
    }

    /// Like [#create], but changes nothing if an ACL is invalid. An ACL that may have no effect
    /// only causes a warning, so that any backup can be restored.
    public CompletionStage<Creation> createAll(List<Acl> acls, RequestContext caller) {
        var _ = authority(Operation.ALTER, caller);
        ACLS.requireValid(acls, "acls");
        var warnings =
                acls.stream()
                        .flatMap(acl -> findUnusable(acl).stream())
                        .distinct()
                        .limit(MAX_WARNINGS)
                        .map(cause -> "an ACL may have no effect: " + cause)
                        .toList();
        return submit(acls, ACLS, caller)
                .thenApply(outcomes -> new Creation(outcomes.requireSuccess(), warnings));
    }

    /// Deletes the ACLs that match any valid filter, and reports `INVALID_REQUEST` for the others.
    public CompletionStage<Deletion> delete(List<AclFilter> requested, RequestContext caller) {
        var authority = authority(Operation.ALTER, caller);
        commands.requireSubmittable(requested.size());
        var filters = requested.stream().map(AclService::canonical).toList();
        var restricted = authority.restrict(filters);
        var deletion = deleteByFilters(restricted, caller);
        return restricted.equals(filters)
                ? deletion
                : deletion.thenApply(done -> byRequestedFilter(filters, done));
    }

    private static Deletion byRequestedFilter(List<AclFilter> filters, Deletion done) {
        var deleted = done.deleted().stream().flatMap(List::stream).toList();
        return new Deletion(
                new AclFilterIndex(filters).select(deleted),
                new ItemOutcomes(FILTERS.validate(filters), done.outcomes().metadataOffset()));
    }

    private CompletionStage<Deletion> deleteByFilters(
            List<AclFilter> filters, RequestContext caller) {
        var errors = FILTERS.validate(filters);
        var matches = new ArrayList<List<Acl>>(Collections.nCopies(filters.size(), List.of()));
        CompletionStage<Long> offset = CompletableFuture.completedStage(commands.image().offset());
        for (var indexes : FILTERS.split(filters, errors)) {
            var command =
                    new SecurityCommand.DeleteAcls(indexes.stream().map(filters::get).toList());
            var deleted = new ArrayList<Acl>();
            offset =
                    offset.thenCompose(_ -> deleteMatching(command, deleted, caller))
                            .thenApply(
                                    last -> {
                                        var selected =
                                                new AclFilterIndex(command.filters())
                                                        .select(deleted);
                                        for (int i = 0; i < indexes.size(); i++) {
                                            matches.set(indexes.get(i), selected.get(i));
                                        }
                                        return last;
                                    });
        }
        return offset.thenApply(
                last -> new Deletion(List.copyOf(matches), new ItemOutcomes(errors, last)));
    }

    /// Like [#delete], but changes nothing if a filter is invalid.
    public CompletionStage<Deletion> deleteAll(List<AclFilter> filters, RequestContext caller) {
        var _ = authority(Operation.ALTER, caller);
        FILTERS.requireValid(filters, "filters");
        return delete(filters, caller);
    }

    /// Returns the ACLs that match `filter`, in their natural order.
    ///
    /// @param after the ACL after which the list begins; it need not exist
    public Stream<Acl> list(AclFilter filter, Optional<Acl> after, RequestContext caller) {
        var authority = authority(Operation.DESCRIBE, caller);
        var acls = commands.image().security().acls();
        return after.map(last -> acls.tailSet(last, false)).orElse(acls).stream()
                .filter(canonical(filter)::matches)
                .filter(authority::shows);
    }

    /// Like [#list], for the ACLs that apply to one user: its own and those of all users.
    public Stream<Acl> listFor(
            String user, AclFilter filter, Optional<Acl> after, RequestContext caller) {
        var principals = List.of(Acl.USER_PREFIX + user, Acl.ANY_USER);
        return list(filter, after, caller).filter(acl -> principals.contains(acl.principal()));
    }

    private AclAuthority authority(Operation onCluster, RequestContext caller) {
        return AclAuthority.require(access, caller, onCluster, commands.image().security().acls());
    }

    /// Returns why a valid ACL may have no effect.
    ///
    /// Without TLS, every client is anonymous, and may do whatever is not denied, and everything on
    /// the cluster resource. Kafka's principal of a certificate is its subject, so an ACL that was
    /// written for that would apply to nobody.
    private Optional<String> findUnusable(Acl acl) {
        if (!hasTls) {
            return acl.permission() == AclPermission.DENY
                            && acl.principal().equals(Acl.ANY_USER)
                            && acl.resourceType() != AclResourceType.CLUSTER
                    ? Optional.empty()
                    : Optional.of(
                            "the node has no tls.dir, so it enforces only ACLs that deny User:* on"
                                    + " resources other than the cluster; see"
                                    + " docs/guides/security.md#secure-a-running-cluster");
        }
        var user = acl.principal().substring(Acl.USER_PREFIX.length());
        return user.contains("=") && commands.image().security().credentialsOf(user).isEmpty()
                ? certificates.findMismatch(user)
                : Optional.empty();
    }

    /// Repeats the command until nothing matches, and adds the ACLs to `deleted`.
    private CompletionStage<Long> deleteMatching(
            SecurityCommand command, List<Acl> deleted, RequestContext caller) {
        return commands.submit(command, CommandResult.AclsDeleted.class, caller)
                .thenCompose(
                        committed -> {
                            deleted.addAll(committed.result().acls());
                            return committed.result().hasMore()
                                    ? deleteMatching(command, deleted, caller)
                                    : CompletableFuture.completedStage(committed.metadataOffset());
                        });
    }

    private static AclFilter canonical(AclFilter filter) {
        return filter.withHost(filter.host().map(AclService::canonicalHost));
    }

    /// Returns an IP address in the form of [RequestContext#host], and any other text unchanged.
    private static String canonicalHost(String host) {
        return IpLiterals.canonical(host).orElse(host);
    }

    /// An ACL with any other host would never match, which is dangerous for one that denies.
    private static Optional<String> checkHost(String host) {
        return host.equals(Acl.WILDCARD) || IpLiterals.canonical(host).isPresent()
                ? Optional.empty()
                : Optional.of(
                        "the host '"
                                + host
                                + "' must be one IP address or '*'; host names and address ranges"
                                + " are not supported");
    }
}
