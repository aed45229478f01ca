// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.avro;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.LongNode;
import com.fasterxml.jackson.databind.node.TextNode;

import org.apache.avro.Schema;
import org.jspecify.annotations.Nullable;

import java.math.BigDecimal;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Locale;

/// The logical types for dates and times, whose JSON form is ISO 8601 text.
///
/// The fraction of a second always has all its digits, so that filters can compare the texts.
enum TemporalType implements LogicalType {
    DATE(Schema.Type.INT, 1),
    TIME_MILLIS(Schema.Type.INT, 1_000),
    TIME_MICROS(Schema.Type.LONG, 1_000_000),
    TIMESTAMP_MILLIS(Schema.Type.LONG, 1_000),
    TIMESTAMP_MICROS(Schema.Type.LONG, 1_000_000),
    TIMESTAMP_NANOS(Schema.Type.LONG, 1_000_000_000),
    LOCAL_TIMESTAMP_MILLIS(Schema.Type.LONG, 1_000),
    LOCAL_TIMESTAMP_MICROS(Schema.Type.LONG, 1_000_000),
    LOCAL_TIMESTAMP_NANOS(Schema.Type.LONG, 1_000_000_000);

    /// The cost of one conversion in a [WorkBudget].
    static final int CONVERSION_STEPS = 12;

    private static final long SECONDS_PER_DAY = 86_400;

    private final String keyword = name().toLowerCase(Locale.ROOT).replace('_', '-');
    private final Schema.Type kind;
    private final long unitsPerSecond;

    TemporalType(Schema.Type kind, long unitsPerSecond) {
        this.kind = kind;
        this.unitsPerSecond = unitsPerSecond;
    }

    static @Nullable TemporalType of(String keyword, Schema.Type kind) {
        for (TemporalType type : values()) {
            if (type.kind == kind && type.keyword.equals(keyword)) {
                return type;
            }
        }
        return null;
    }

    boolean isTimeOfDay() {
        return this == TIME_MILLIS || this == TIME_MICROS;
    }

    private boolean isUtc() {
        return this == TIMESTAMP_MILLIS || this == TIMESTAMP_MICROS || this == TIMESTAMP_NANOS;
    }

    /// Returns whether a number means the same date and time in both types, apart from the zone.
    boolean hasSameUnit(TemporalType other) {
        return unitsPerSecond == other.unitsPerSecond && isTimeOfDay() == other.isTimeOfDay();
    }

    /// Returns the text, or the number itself for a time of day that is not within a day.
    JsonNode toJson(long value) {
        if (this == DATE) {
            return TextNode.valueOf(LocalDate.ofEpochDay(value).toString());
        }
        long seconds = Math.floorDiv(value, unitsPerSecond);
        if (isTimeOfDay() && (seconds < 0 || seconds >= SECONDS_PER_DAY)) {
            return LongNode.valueOf(value);
        }
        DateTimeFormatter format =
                isTimeOfDay()
                        ? DateTimeFormatter.ISO_LOCAL_TIME
                        : DateTimeFormatter.ISO_LOCAL_DATE_TIME;
        String time = format.format(LocalDateTime.ofEpochSecond(seconds, 0, ZoneOffset.UTC));
        String fraction =
                Long.toString(unitsPerSecond + Math.floorMod(value, unitsPerSecond)).substring(1);
        return TextNode.valueOf(time + "." + fraction + (isUtc() ? "Z" : ""));
    }

    /// Converts text without rounding it.
    long fromJson(JsonNode value) throws ValueException {
        try {
            if (this == DATE) {
                return Math.toIntExact(LocalDate.parse(value.textValue()).toEpochDay());
            }
            Instant time = parse(value.textValue());
            return BigDecimal.valueOf(time.getEpochSecond())
                    .add(BigDecimal.valueOf(time.getNano(), 9))
                    .multiply(BigDecimal.valueOf(unitsPerSecond))
                    .longValueExact();
        } catch (DateTimeException | ArithmeticException e) {
            throw ValueException.expected(
                    "a " + keyword + " such as \"" + toJson(0).asText() + "\"", value);
        }
    }

    private Instant parse(String text) {
        if (isUtc()) {
            return OffsetDateTime.parse(text).toInstant();
        }
        LocalDateTime local =
                isTimeOfDay()
                        ? LocalTime.parse(text).atDate(LocalDate.EPOCH)
                        : LocalDateTime.parse(text);
        return local.toInstant(ZoneOffset.UTC);
    }

    @Override
    public String toString() {
        return keyword;
    }
}
