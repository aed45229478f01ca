// SPDX-License-Identifier: Apache-2.0
package dev.weir.common.security;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.Optional;

/// The clients to which a quota applies: a user, a client id, a client id of a user (KIP-546), or
/// an IP address (KIP-612).
public record QuotaEntity(Part user, Part clientId, Part ip) implements Comparable<QuotaEntity> {
    /// The entity does not distinguish clients by this part.
    public static final Part ABSENT = new Absent();

    /// The entity applies, separately, to each name that has no quota of its own.
    public static final Part DEFAULT = new Default();

    private static final Comparator<Part> PART_ORDER =
            Comparator.comparingInt(QuotaEntity::rank)
                    .thenComparing(part -> part instanceof Named(var name) ? name : "");
    private static final Comparator<QuotaEntity> ORDER =
            Comparator.comparing(QuotaEntity::user, PART_ORDER)
                    .thenComparing(QuotaEntity::clientId, PART_ORDER)
                    .thenComparing(QuotaEntity::ip, PART_ORDER);

    /// Creates an entity without an IP address.
    public QuotaEntity(Part user, Part clientId) {
        this(user, clientId, ABSENT);
    }

    /// Returns the entity of an IP address.
    public static QuotaEntity ofIp(Part ip) {
        return new QuotaEntity(ABSENT, ABSENT, ip);
    }

    /// The user, the client id or the IP address of an entity.
    public sealed interface Part {}

    /// See [#ABSENT].
    public record Absent() implements Part {}

    /// See [#DEFAULT].
    public record Default() implements Part {}

    /// One user, client id or IP address. A user's name has no `User:` prefix.
    public record Named(String name) implements Part {}

    /// Returns a text such as "user alice, default client id".
    public String describe() {
        var parts = new ArrayList<String>();
        describe(user, "user").ifPresent(parts::add);
        describe(clientId, "client id").ifPresent(parts::add);
        describe(ip, "IP address").ifPresent(parts::add);
        return String.join(", ", parts);
    }

    @Override
    public int compareTo(QuotaEntity other) {
        return ORDER.compare(this, other);
    }

    private static Optional<String> describe(Part part, String noun) {
        return switch (part) {
            case Absent _ -> Optional.empty();
            case Default _ -> Optional.of("default " + noun);
            case Named(var name) -> Optional.of(noun + " " + name);
        };
    }

    private static int rank(Part part) {
        return switch (part) {
            case Absent _ -> 0;
            case Default _ -> 1;
            case Named _ -> 2;
        };
    }
}
