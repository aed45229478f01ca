// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.wire;

import dev.weir.api.internal.v1.ResendClaimValue;
import dev.weir.broker.service.group.share.core.ResendPosition;

import java.util.Optional;

/// Converts a [ResendPosition.Claim] for the coordinator's log and for calls between nodes.
public final class ResendClaimCodec {

    private ResendClaimCodec() {}

    /// Encodes a claim.
    public static ResendClaimValue encode(ResendPosition.Claim claim) {
        return ResendClaimValue.newBuilder()
                .setEndOffset(claim.endOffset())
                .setProducerId(claim.producerId())
                .setChecksum(claim.checksum())
                .build();
    }

    /// Decodes a field, which is absent if its range is empty.
    public static Optional<ResendPosition.Claim> decode(ResendClaimValue value) {
        return value.getEndOffset() == 0
                ? Optional.empty()
                : Optional.of(
                        new ResendPosition.Claim(
                                value.getEndOffset(), value.getProducerId(), value.getChecksum()));
    }
}
