// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.security;

/// The identity of the client that makes a request.
///
/// @param name the name provided by the authentication mechanism
public record Principal(String name) {

    /// The principal of all clients when no authentication is configured.
    public static final Principal ANONYMOUS = new Principal("anonymous");
}
