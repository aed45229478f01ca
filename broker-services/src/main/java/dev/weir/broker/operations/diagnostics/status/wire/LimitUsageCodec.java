// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.status.wire;

import dev.weir.api.v1.LimitUnit;
import dev.weir.common.limits.LimitUsage;

/// Converts a `LimitUsage` to and from protobuf. It describes a resource limit of a node, and how
/// much of the resource is in use.
public final class LimitUsageCodec {

    private LimitUsageCodec() {}

    public static dev.weir.api.v1.LimitUsage write(LimitUsage usage) {
        return dev.weir.api.v1.LimitUsage.newBuilder()
                .setName(usage.name())
                .setUnit(
                        usage.unit() == LimitUsage.Unit.BYTES
                                ? LimitUnit.LIMIT_UNIT_BYTES
                                : LimitUnit.LIMIT_UNIT_COUNT)
                .setUsed(usage.used())
                .setLimit(usage.limit())
                .setMonitored(usage.isMonitored())
                .setRemedy(usage.remedy())
                .build();
    }

    public static LimitUsage read(dev.weir.api.v1.LimitUsage message) {
        return new LimitUsage(
                message.getName(),
                message.getUnit() == LimitUnit.LIMIT_UNIT_BYTES
                        ? LimitUsage.Unit.BYTES
                        : LimitUsage.Unit.COUNT,
                message.getUsed(),
                message.getLimit(),
                message.getMonitored(),
                message.getRemedy());
    }
}
