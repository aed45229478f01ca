// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.admin;

import dev.weir.broker.admin.SecurityCommandSubmitter.ItemType;
import dev.weir.broker.security.AccessControl;
import dev.weir.broker.security.Authorizer.Operation;
import dev.weir.broker.security.RequestContext;
import dev.weir.metadata.controller.core.CommandResult;
import dev.weir.metadata.controller.core.ControllerCommand.SecurityCommand;
import dev.weir.metadata.security.Acl;
import dev.weir.metadata.security.AclFilter;
import dev.weir.metadata.security.AclPermission;
import dev.weir.metadata.security.SecurityValidator;

import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;

/// Creates, deletes and lists ACLs. Changes require `ALTER` on the cluster and lists `DESCRIBE`, as
/// in Kafka. A change completes when this node has applied it. Thread-safe.
///
/// Every method throws [ApiException] if it rejects the whole request. A large request takes
/// several metadata batches. ACLs that deny are created first and deleted last, so the steps in
/// between permit nothing that is forbidden both before and after.
public final class AclService {
    private static final ItemType<Acl> ACLS =
            new ItemType<>(
                    acl -> SecurityValidator.acl(acl).or(() -> checkHost(acl.host())),
                    Comparator.comparing(acl -> acl.permission() == AclPermission.ALLOW),
                    SecurityCommand.MAX_ACLS);
    private static final ItemType<AclFilter> FILTERS =
            new ItemType<>(
                    SecurityValidator::filter,
                    Comparator.comparing(
                            filter -> filter.permission().equals(Optional.of(AclPermission.DENY))),
                    SecurityCommand.MAX_ITEMS);

    private final AccessControl access;
    private final SecurityCommandSubmitter commands;

    /// The result of deleting ACLs.
    ///
    /// @param deleted for each filter, in order, the deleted ACLs that it matches
    /// @param outcomes the error of each filter
    public record Deletion(List<List<Acl>> deleted, ItemOutcomes outcomes) {}

    AclService(AccessControl access, SecurityCommandSubmitter commands) {
        this.access = access;
        this.commands = commands;
    }

    /// Creates the valid ACLs, and reports `INVALID_REQUEST` for the others. An ACL that exists
    /// already succeeds. Hosts are stored in canonical form.
    public CompletionStage<ItemOutcomes> create(List<Acl> acls, RequestContext caller) {
        access.requireCluster(caller, Operation.ALTER);
        var canonical = acls.stream().map(acl -> acl.withHost(canonicalHost(acl.host()))).toList();
        return commands.submitAll(canonical, ACLS, SecurityCommand.CreateAcls::new, caller);
    }

    /// Like [#create], but changes nothing if an ACL is invalid. Returns the metadata offset.
    public CompletionStage<Long> createAll(List<Acl> acls, RequestContext caller) {
        access.requireCluster(caller, Operation.ALTER);
        ACLS.requireValid(acls, "acls");
        return create(acls, caller).thenApply(ItemOutcomes::requireSuccess);
    }

    /// Deletes the ACLs that match any valid filter, and reports `INVALID_REQUEST` for the others.
    public CompletionStage<Deletion> delete(List<AclFilter> requested, RequestContext caller) {
        access.requireCluster(caller, Operation.ALTER);
        commands.requireSubmittable(requested.size());
        var filters = requested.stream().map(AclService::canonical).toList();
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
                                        indexes.forEach(
                                                i ->
                                                        matches.set(
                                                                i,
                                                                deleted.stream()
                                                                        .filter(
                                                                                filters.get(i)
                                                                                        ::matches)
                                                                        .toList()));
                                        return last;
                                    });
        }
        return offset.thenApply(
                last -> new Deletion(List.copyOf(matches), new ItemOutcomes(errors, last)));
    }

    /// Like [#delete], but changes nothing if a filter is invalid.
    public CompletionStage<Deletion> deleteAll(List<AclFilter> filters, RequestContext caller) {
        access.requireCluster(caller, Operation.ALTER);
        FILTERS.requireValid(filters, "filters");
        return delete(filters, caller);
    }

    /// Returns the ACLs that match `filter`, in their natural order.
    ///
    /// @param after the ACL after which the list begins; it need not exist
    public Stream<Acl> list(AclFilter filter, Optional<Acl> after, RequestContext caller) {
        access.requireCluster(caller, Operation.DESCRIBE);
        var acls = commands.image().security().acls();
        return after.map(last -> acls.tailSet(last, false)).orElse(acls).stream()
                .filter(canonical(filter)::matches);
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
        return parseAddress(host).map(InetAddress::getHostAddress).orElse(host);
    }

    /// An ACL with any other host would never match, which is dangerous for one that denies.
    private static Optional<String> checkHost(String host) {
        return host.equals(Acl.WILDCARD) || parseAddress(host).isPresent()
                ? Optional.empty()
                : Optional.of(
                        "the host '"
                                + host
                                + "' must be one IP address or '*'; host names and address ranges"
                                + " are not supported");
    }

    /// Parses without a name lookup. Rejects a zone, and the short and zero-padded forms of IPv4,
    /// in which `10.1` is `10.0.0.1`.
    private static Optional<InetAddress> parseAddress(String host) {
        if (host.equals(Acl.WILDCARD) || host.contains("%")) {
            return Optional.empty();
        }
        try {
            return Optional.of(InetAddress.ofLiteral(host))
                    .filter(address -> host.contains(":") || address.getHostAddress().equals(host));
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }
}
