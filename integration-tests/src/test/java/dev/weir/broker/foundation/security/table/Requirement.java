// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security.table;

import dev.weir.broker.foundation.security.TestAcls;
import dev.weir.common.security.Acl;
import dev.weir.common.security.AclOperation;
import dev.weir.common.security.AclPermission;
import dev.weir.common.security.AclResourceType;

import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/// The permissions that one kind of request needs. Requirements are checked by the authorization
/// tests and published in `docs/reference/permissions.md`.
///
/// @param api the name of the gRPC method or Kafka API
/// @param variant a label for this kind of request, if the API has several kinds that need
///   different permissions; otherwise empty
/// @param selector chooses which of the API's sample requests ([Row]) is used in the test: the
///   request must contain this text
/// @param needs the required permissions. A caller needs one from each inner list, so `[[A, B],
///   [C]]` means (A or B) and C. A denial names the first permission of the unsatisfied list.
/// @param note additional text for the documentation page
record Requirement(
        String api, String variant, String selector, List<List<Permission>> needs, String note) {

    /// An operation on a type of resource.
    ///
    /// @param name the resource that an ACL must name; `*` for the resources of the request
    record Permission(AclOperation operation, AclResourceType type, String name) {

        /// Parses text such as `READ topic`.
        static Permission of(String text) {
            var words = text.split(" ", -1);
            return new Permission(
                    AclOperation.valueOf(words[0]),
                    AclResourceType.valueOf(words[1].toUpperCase(Locale.ROOT)),
                    words.length > 2 ? words[2] : Acl.WILDCARD);
        }

        /// Returns the user's ACL for all resources of the type.
        Acl toAcl(AclPermission permission) {
            return TestAcls.acl(
                    "%s %s %s %s%s"
                            .formatted(
                                    SecretTopicCluster.USER.name(),
                                    permission,
                                    operation,
                                    type,
                                    type == AclResourceType.CLUSTER ? "" : " " + name));
        }

        @Override
        public String toString() {
            return "`"
                    + operation
                    + "` "
                    + type.name().toLowerCase(Locale.ROOT).replace('_', ' ')
                    + (name.equals(Acl.WILDCARD) ? "" : " `" + name + "`");
        }
    }

    /// @param needs text such as `CREATE topic or CREATE cluster`
    static Requirement of(String api, String... needs) {
        var parsed =
                Stream.of(needs)
                        .map(need -> Stream.of(need.split(" or ")).map(Permission::of).toList())
                        .toList();
        return new Requirement(api, "", "", parsed, "");
    }

    Requirement variant(String name, String requestText) {
        return new Requirement(api, name, requestText, needs, note);
    }

    /// Selects another row than the API's first.
    Requirement using(String requestText) {
        return variant(variant, requestText);
    }

    Requirement note(String text) {
        return new Requirement(api, variant, selector, needs, text);
    }

    boolean isGrpc() {
        return api.contains("/");
    }
}
