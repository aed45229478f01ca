// SPDX-License-Identifier: Apache-2.0
package dev.weir.common.limits;

/// Identifies the user or client on whose behalf a node uses memory, for a request or for stored
/// state. A node tracks memory by owner, so that it can restrict each owner to a fraction of the
/// total.
///
/// For an authenticated client, the owner is its user. For an unauthenticated client, the owner is
/// its IP address and client id. All client ids at one address share the memory allowed for that
/// address. Immutable.
///
/// Clients choose their own ids, so the clients at one address are protected only from each other's
/// mistakes, and not from attacks.
///
/// @param name the user name or IP address; empty for [#SYSTEM] and [#UNKNOWN]
/// @param clientId the client id, truncated to [#MAX_CLIENT_ID_LENGTH] characters; empty unless
///   `kind` is [Kind#ADDRESS], or it names one of the owner's queues in a thread pool
public record ResourceOwner(Kind kind, String name, String clientId)
        implements Comparable<ResourceOwner> {

    /// Client ids that agree in this many characters are one owner, which bounds an owner's size.
    public static final int MAX_CLIENT_ID_LENGTH = 64;

    /// The owner of what nodes and super users cause. It may use a resource up to its limit.
    public static final ResourceOwner SYSTEM = new ResourceOwner(Kind.SYSTEM, "", "");

    /// The owner of stored state for which no owner was recorded.
    public static final ResourceOwner UNKNOWN = new ResourceOwner(Kind.UNKNOWN, "", "");

    private static final String SYSTEM_TEXT = "system";
    private static final String USER_PREFIX = "user:";
    private static final String ADDRESS_PREFIX = "address:";

    /// The kinds of owners.
    public enum Kind {
        USER,
        ADDRESS,
        SYSTEM,
        UNKNOWN
    }

    public ResourceOwner {
        if (clientId.length() > MAX_CLIENT_ID_LENGTH) {
            boolean splitsPair =
                    Character.isHighSurrogate(clientId.charAt(MAX_CLIENT_ID_LENGTH - 1));
            clientId = clientId.substring(0, MAX_CLIENT_ID_LENGTH - (splitsPair ? 1 : 0));
        }
    }

    /// Returns the owner for an authenticated user.
    public static ResourceOwner user(String name) {
        return new ResourceOwner(Kind.USER, name, "");
    }

    /// Returns the owner for a client without credentials.
    ///
    /// @param host the client's IP address as text
    /// @param clientId empty if the client has none
    public static ResourceOwner address(String host, String clientId) {
        return new ResourceOwner(Kind.ADDRESS, host, clientId);
    }

    /// Returns the owner that [#encode] produced, or [#UNKNOWN] for any other text.
    public static ResourceOwner decode(String text) {
        int slash = text.indexOf('/');
        if (text.startsWith(USER_PREFIX)) {
            return user(text.substring(USER_PREFIX.length()));
        } else if (text.startsWith(ADDRESS_PREFIX) && slash >= 0) {
            return address(
                    text.substring(ADDRESS_PREFIX.length(), slash), text.substring(slash + 1));
        }
        return text.equals(SYSTEM_TEXT) ? SYSTEM : UNKNOWN;
    }

    /// Returns the form in which an owner is stored and sent to other nodes. It must not change.
    /// [#UNKNOWN] is the empty string, which is also the value of an absent protobuf field.
    public String encode() {
        return switch (kind) {
            case USER -> USER_PREFIX + name;
            case ADDRESS -> ADDRESS_PREFIX + name + "/" + clientId;
            case SYSTEM -> SYSTEM_TEXT;
            case UNKNOWN -> "";
        };
    }

    /// Returns the user or address as a whole.
    public ResourceOwner withoutClientId() {
        return clientId.isEmpty() ? this : new ResourceOwner(kind, name, "");
    }

    /// Orders owners by kind, name and client id. Clients choose their ids, and a hash map finds
    /// colliding keys in logarithmic time only if they are comparable.
    @Override
    public int compareTo(ResourceOwner other) {
        int order = kind.compareTo(other.kind);
        order = order != 0 ? order : name.compareTo(other.name);
        return order != 0 ? order : clientId.compareTo(other.clientId);
    }

    /// Returns a description for messages, such as `user "alice"`. Clients choose parts of it, so
    /// it must be sanitized before it is logged.
    @Override
    public String toString() {
        return switch (kind) {
            case USER -> "user \"" + name + "\"";
            case ADDRESS ->
                    clientId.isEmpty()
                            ? "address " + name
                            : "client \"" + clientId + "\" at " + name;
            case SYSTEM -> "nodes and super users";
            case UNKNOWN -> "an unknown owner";
        };
    }
}
