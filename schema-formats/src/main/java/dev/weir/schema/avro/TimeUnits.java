// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.avro;

import org.apache.avro.Schema;
import org.jspecify.annotations.Nullable;

/// Finds the unit of a number that stands for a date, time or duration. Debezium declares most
/// units only in the property `connect.name`, without a logical type.
final class TimeUnits {

    private TimeUnits() {}

    /// Returns the unit in the style of a logical type's name, or null if the type declares none.
    static @Nullable String of(Schema type) {
        if (LogicalType.of(type) instanceof TemporalType standard) {
            return standard.toString().replace("local-", "");
        }
        return switch (type.getProp("connect.name")) {
            case "io.debezium.time.Year" -> "year";
            case "io.debezium.time.Date", "org.apache.kafka.connect.data.Date" -> "date";
            case "io.debezium.time.Time", "org.apache.kafka.connect.data.Time" -> "time-millis";
            case "io.debezium.time.MicroTime" -> "time-micros";
            case "io.debezium.time.NanoTime" -> "time-nanos";
            case "io.debezium.time.Timestamp", "org.apache.kafka.connect.data.Timestamp" ->
                    "timestamp-millis";
            case "io.debezium.time.MicroTimestamp" -> "timestamp-micros";
            case "io.debezium.time.NanoTimestamp" -> "timestamp-nanos";
            case "io.debezium.time.MicroDuration" -> "duration-micros";
            case "io.debezium.time.NanoDuration" -> "duration-nanos";
            case null, default -> null;
        };
    }
}
