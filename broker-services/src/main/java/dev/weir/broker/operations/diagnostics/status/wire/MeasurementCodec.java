// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.status.wire;

import dev.weir.broker.operations.diagnostics.status.core.Measurement;

/// Converts a [Measurement] to its message in the public API. Stateless.
public final class MeasurementCodec {

    private MeasurementCodec() {}

    public static dev.weir.api.v1.Measurement write(Measurement measurement) {
        var message = dev.weir.api.v1.Measurement.newBuilder();
        if (measurement.isExact()) {
            message.setExact(measurement.value());
        } else if (measurement.value() > 0) {
            message.setAtLeast(measurement.value());
        }
        return message.build();
    }
}
