// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.security;

import dev.weir.api.v1.AclBinding;
import dev.weir.api.v1.AclBindingFilter;
import dev.weir.api.v1.AclOperation;
import dev.weir.api.v1.AclPatternType;
import dev.weir.api.v1.AclPermission;
import dev.weir.api.v1.AclResourceType;
import dev.weir.api.v1.DeleteAclsResponse;
import dev.weir.cli.command.CommandFailedException;
import dev.weir.cli.command.Subcommand;
import dev.weir.cli.output.JsonBuilder;
import dev.weir.client.ClientException;
import dev.weir.client.SecurityAdmin;
import dev.weir.common.security.Acl;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The `weir acl` command group, which manages the permissions of users.
@Command(
        name = "acl",
        mixinStandardHelpOptions = true,
        description = {
            "Manages the permissions of users.",
            "A user may do only what an ACL allows and no ACL denies; see"
                    + " docs/reference/permissions.md."
        },
        footer = {
            "",
            "Examples:",
            "  weir acl grant alice --read 'orders*' --write payments --group 'app*'",
            "  weir acl list alice",
            "  weir acl revoke alice --write payments"
        })
public final class AclCommand extends Subcommand.Group {
    @Override
    protected List<Subcommand> subcommands() {
        return List.of(
                new Subcommand("grant", Grant::new),
                new Subcommand("deny", Deny::new),
                new Subcommand("revoke", Revoke::new),
                new Subcommand("list", ListAcls::new));
    }

    /// The base class of the commands that create ACLs.
    abstract static class Create extends AbstractSecurityCommand {
        @Mixin private AclOptions options = new AclOptions();

        abstract AclPermission permission();

        @Override
        final void run(SecurityAdmin security) {
            var acls =
                    options.acls(permission()).stream()
                            .map(
                                    acl ->
                                            acl.getHost().isEmpty()
                                                    ? acl.toBuilder().setHost(Acl.WILDCARD).build()
                                                    : acl)
                            .toList();
            var warnings = security.createAcls(acls).getWarningsList();
            warn(warnings);
            if (isJsonOutput()) {
                out().println(
                                JsonBuilder.object()
                                        .put("acls", AclText.json(acls))
                                        .put("warnings", warnings));
            } else {
                AclText.table(acls).print(out());
            }
        }
    }

    /// The `weir acl grant` command.
    @Command(
            name = "grant",
            sortOptions = false,
            description =
                    "Allows operations to a user, who need not exist. ACLs that exist already are"
                            + " kept.",
            footer = {
                "",
                "Examples:",
                "  weir acl grant alice --read 'orders*' --write payments --group 'app*'",
                "  weir acl grant alice --operation create,delete --topic 'alice-*'",
                "  weir acl grant monitor --operation describe --cluster --topic '*' --group '*'",
                "  weir acl grant ops --role operator",
                "  weir acl grant lead --role owner --topic 'team-*' --group 'team-*'",
                "  weir acl grant '*' --read announcements --host 10.0.0.7"
            })
    static final class Grant extends Create {
        @Override
        AclPermission permission() {
            return AclPermission.ACL_PERMISSION_ALLOW;
        }
    }

    /// The `weir acl deny` command.
    @Command(
            name = "deny",
            sortOptions = false,
            description =
                    "Denies operations to a user, whatever other ACLs allow. It does not affect"
                            + " super users.",
            footer = {
                "",
                "Examples:",
                "  weir acl deny alice --read orders-private",
                "  weir acl deny '*' --operation delete --topic 'prod-*'"
            })
    static final class Deny extends Create {
        @Override
        AclPermission permission() {
            return AclPermission.ACL_PERMISSION_DENY;
        }
    }

    /// The `weir acl revoke` command.
    @Command(
            name = "revoke",
            sortOptions = false,
            description = {
                "Deletes the ACLs that 'weir acl grant' creates with the same arguments. Without"
                        + " --host, it deletes them for every host.",
                "The exit code is 1 if no ACL was deleted."
            },
            footer = {
                "",
                "Examples:",
                "  weir acl revoke alice --read 'orders*'",
                "  weir acl revoke alice --all",
                "  weir acl revoke alice --deny --read orders-private"
            })
    static final class Revoke extends AbstractSecurityCommand {
        @Mixin private AclOptions options = new AclOptions();

        @Option(names = "--all", description = "Delete all ACLs that allow something to the user.")
        private boolean isAll;

        @Option(
                names = "--deny",
                description = "Delete ACLs that deny, instead of those that allow.")
        private boolean isDeny;

        @Option(names = "--if-exists", description = "Succeed also if no ACL matches.")
        private boolean isOptional;

        @Override
        void run(SecurityAdmin security) {
            if (isAll && options.hasSelection()) {
                throw options.invalid(
                        "--all cannot be combined with a resource, an operation or a host");
            }
            var permission =
                    isDeny ? AclPermission.ACL_PERMISSION_DENY : AclPermission.ACL_PERMISSION_ALLOW;
            var requested =
                    isAll
                            ? List.of(
                                    AclBinding.newBuilder()
                                            .setPrincipal(options.principal())
                                            .setPermission(permission)
                                            .build())
                            : options.acls(permission);
            var response = security.deleteAcls(requested.stream().map(AclText::filter).toList());
            var warnings = new ArrayList<>(response.getWarningsList());
            if (!isAll) {
                warnings.addAll(unmatched(requested, response));
                warnings.addAll(isDeny ? List.of() : stillAllowed(requested, security));
            }
            warn(warnings);
            if (response.getDeletedCount() == 0 && !isOptional) {
                throw new CommandFailedException(
                        "no ACL matches, so nothing was revoked: 'weir acl list' shows the ACLs,"
                                + " which must be named exactly");
            }
            if (isJsonOutput()) {
                out().println(
                                JsonBuilder.object()
                                        .put("deletedCount", response.getDeletedCount())
                                        .put("acls", AclText.json(response.getAclsList()))
                                        .put("warnings", warnings));
            } else {
                AclText.table(response.getAclsList()).print(out());
                out().println("deleted ACLs: " + response.getDeletedCount());
            }
        }

        /// Names the requested ACLs that did not exist, if others did.
        private static List<String> unmatched(
                List<AclBinding> requested, DeleteAclsResponse response) {
            if (response.getDeletedCount() == 0
                    || response.getDeletedCount() > response.getAclsCount()) {
                return List.of();
            }
            // The node has converted the hosts to their canonical form, so they are not compared.
            var deleted =
                    response.getAclsList().stream()
                            .map(acl -> acl.toBuilder().clearHost().build())
                            .collect(Collectors.toSet());
            return requested.stream()
                    .filter(acl -> !deleted.contains(acl.toBuilder().clearHost().build()))
                    .map(acl -> "there was no ACL '" + AclText.describe(acl) + "'")
                    .toList();
        }

        /// Names the broader ACLs that still allow what was to be revoked.
        private List<String> stillAllowed(List<AclBinding> requested, SecurityAdmin security) {
            List<AclBinding> remaining;
            try {
                remaining =
                        aclsOf(
                                options.principal(),
                                AclBindingFilter.newBuilder()
                                        .setPermission(AclPermission.ACL_PERMISSION_ALLOW),
                                security);
            } catch (ClientException e) {
                // The caller may have revoked its own permission.
                return List.of(
                        "cannot check whether other ACLs still allow this: " + e.getMessage());
            }
            return remaining.stream()
                    .filter(acl -> requested.stream().anyMatch(revoked -> includes(acl, revoked)))
                    .map(acl -> "the ACL '" + AclText.describe(acl) + "' still allows this")
                    .toList();
        }

        private static boolean includes(AclBinding acl, AclBinding revoked) {
            return AclText.covers(acl, revoked)
                    && ((acl.getOperation() == AclOperation.ACL_OPERATION_ALL
                                    && revoked.getOperation() != AclOperation.ACL_OPERATION_GRANT)
                            || acl.getOperation() == revoked.getOperation())
                    && (revoked.getHost().isEmpty()
                            || acl.getHost().equals(Acl.WILDCARD)
                            || acl.getHost().equals(revoked.getHost()));
        }
    }

    /// The `weir acl list` command.
    @Command(
            name = "list",
            description =
                    "Lists all ACLs, or those that apply to a user or a resource, including"
                            + " prefixes and wildcards.",
            footer = {
                "",
                "Examples:",
                "  weir acl list",
                "  weir acl list alice",
                "  weir acl list --topic orders --output json"
            })
    static final class ListAcls extends AbstractSecurityCommand {
        @Parameters(
                arity = "0..1",
                paramLabel = "USER",
                description = "Show only the ACLs of this user and those for every user.")
        private @Nullable String user;

        @ArgGroup private Resource resource = new Resource();

        /// The options that select a resource, of which at most one is given.
        static final class Resource {
            @Option(
                    names = "--topic",
                    paramLabel = "TOPIC",
                    description = "Show only the ACLs that apply to this topic.")
            private @Nullable String topic;

            @Option(
                    names = "--group",
                    paramLabel = "GROUP",
                    description = "Show only the ACLs that apply to this group.")
            private @Nullable String group;

            @Option(
                    names = "--cluster",
                    description = "Show only the ACLs that apply to the cluster.")
            private boolean isCluster;

            AclBindingFilter.Builder filter() {
                var filter =
                        AclBindingFilter.newBuilder()
                                .setPatternType(AclPatternType.ACL_PATTERN_TYPE_MATCH);
                if (topic != null) {
                    return filter.setResourceType(AclResourceType.ACL_RESOURCE_TYPE_TOPIC)
                            .setResourceName(topic);
                }
                if (group != null) {
                    return filter.setResourceType(AclResourceType.ACL_RESOURCE_TYPE_GROUP)
                            .setResourceName(group);
                }
                return isCluster
                        ? filter.setResourceType(AclResourceType.ACL_RESOURCE_TYPE_CLUSTER)
                        : filter;
            }
        }

        @Override
        void run(SecurityAdmin security) {
            var filter = resource.filter();
            var acls =
                    user == null
                            ? security.listAcls(filter.build())
                            : aclsOf(AclText.principal(user), filter, security);
            if (isJsonOutput()) {
                out().println(JsonBuilder.object().put("acls", AclText.json(acls)));
            } else {
                AclText.table(acls).print(out());
            }
        }
    }

    /// Returns the ACLs that match `filter` and apply to `principal`.
    private static List<AclBinding> aclsOf(
            String principal, AclBindingFilter.Builder filter, SecurityAdmin security) {
        return Stream.of(principal, Acl.ANY_USER)
                .distinct()
                .flatMap(each -> security.listAcls(filter.setPrincipal(each).build()).stream())
                .toList();
    }
}
