// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security;

/// The identity for which a request is authorized: a user, or a node of the cluster. A user cannot
/// impersonate a node by choosing a name.
public sealed interface Principal {

    /// The principal of a client without credentials. Its name is reserved. It may do nothing,
    /// unless the node's client listener is open.
    Principal ANONYMOUS = new User("anonymous");

    /// Returns the name that logs, errors and the metadata history show.
    String name();

    /// A person or an application.
    ///
    /// @param name the name provided by the authentication mechanism
    record User(String name) implements Principal {}

    /// An administrator, to whom ACLs do not apply. Only a certificate can identify one, so a
    /// password or token for a user of the same name confers nothing.
    record SuperUser(String name) implements Principal {}

    /// A node that acts for itself, for example to repair a replica. It may perform every
    /// operation.
    record Node(int nodeId) implements Principal {
        @Override
        public String name() {
            return "node-" + nodeId;
        }
    }
}
