// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.status.wire;

import dev.weir.api.v1.ResourceHolding;
import dev.weir.common.limits.FairShare.Holding;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.common.limits.ResourceUsage;

/// Converts a [ResourceUsage] (a memory limit, the bytes in use, and who holds them) to and from
/// protobuf.
public final class ResourceUsageCodec {

    private ResourceUsageCodec() {}

    public static dev.weir.api.v1.ResourceUsage write(ResourceUsage usage) {
        return dev.weir.api.v1.ResourceUsage.newBuilder()
                .setResource(usage.resource())
                .setUsedBytes(usage.usedBytes())
                .setLimitBytes(usage.limitBytes())
                .addAllOwners(usage.owners().stream().map(ResourceUsageCodec::message).toList())
                .addAllClients(usage.clientIds().stream().map(ResourceUsageCodec::message).toList())
                .build();
    }

    static ResourceUsage read(dev.weir.api.v1.ResourceUsage message) {
        return new ResourceUsage(
                message.getResource(),
                message.getUsedBytes(),
                message.getLimitBytes(),
                message.getOwnersList().stream().map(ResourceUsageCodec::holding).toList(),
                message.getClientsList().stream().map(ResourceUsageCodec::holding).toList());
    }

    private static ResourceHolding message(Holding holding) {
        var owner = holding.owner();
        var message = ResourceHolding.newBuilder().setBytes(holding.amount());
        return switch (owner.kind()) {
            case USER -> message.setUser(owner.name()).build();
            case ADDRESS -> message.setAddress(owner.name()).setClientId(owner.clientId()).build();
            case SYSTEM -> message.setSystem(true).build();
            case UNKNOWN -> message.build();
        };
    }

    private static Holding holding(ResourceHolding message) {
        return new Holding(owner(message), message.getBytes());
    }

    /// Returns the owner that a message names.
    private static ResourceOwner owner(ResourceHolding message) {
        return switch (message.getOwnerCase()) {
            case USER -> ResourceOwner.user(message.getUser());
            case ADDRESS -> ResourceOwner.address(message.getAddress(), message.getClientId());
            case SYSTEM -> ResourceOwner.SYSTEM;
            case OWNER_NOT_SET -> ResourceOwner.UNKNOWN;
        };
    }
}
