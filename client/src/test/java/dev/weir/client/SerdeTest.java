// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import dev.weir.api.v1.TopicRef;
import dev.weir.samples.DocSamples;

import org.apache.kafka.common.serialization.Serdes;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

import java.util.List;
import java.util.UUID;

/// Tests the built-in and custom [Serde]s. The built-in ones must produce the same bytes as Kafka's
/// serializers.
class SerdeTest {

    static List<Arguments> valuesOfKafkasTypes() {
        var id = UUID.fromString("01234567-89ab-cdef-0123-456789abcdef");
        return List.of(
                arguments(Serde.STRING, Serdes.String(), "Weir, 둑, 🌊"),
                arguments(Serde.STRING, Serdes.String(), ""),
                arguments(Serde.SHORT, Serdes.Short(), (short) -2),
                arguments(Serde.INTEGER, Serdes.Integer(), 1 << 30),
                arguments(Serde.LONG, Serdes.Long(), Long.MIN_VALUE + 5),
                arguments(Serde.DOUBLE, Serdes.Double(), -1.5e300),
                arguments(Serde.UUID, Serdes.UUID(), id),
                arguments(Serde.BYTES, Serdes.ByteArray(), new byte[] {0, -1, 127}));
    }

    @ParameterizedTest
    @MethodSource("valuesOfKafkasTypes")
    <T> void matchesKafkaSerializers(
            Serde<T> serde, org.apache.kafka.common.serialization.Serde<T> kafkaSerde, T value) {
        var bytes = serde.serialize(value);

        assertThat(bytes).isEqualTo(kafkaSerde.serializer().serialize("t", value));
        assertThat(serde.deserialize(bytes)).isEqualTo(value);
        assertThat(kafkaSerde.deserializer().deserialize("t", bytes)).isEqualTo(value);
    }

    @Test
    void rejectsNumberOfWrongLength() {
        assertThatThrownBy(() -> Serde.LONG.deserialize(new byte[4]))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessage("cannot deserialize a number: expected 8 bytes, but got 4");
    }

    @Test
    void protobufSerdeUsesPlainMessageBytes() {
        var serde = Serde.protobuf(TopicRef.parser());
        var message = TopicRef.newBuilder().setName("t").build();

        assertThat(serde.serialize(message)).isEqualTo(message.toByteArray());
        assertThat(serde.deserialize(message.toByteArray())).isEqualTo(message);
        assertThatThrownBy(() -> serde.deserialize(new byte[] {7}))
                .isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void supportsCustomSerde() {
        var topic = new TypedTopic<>("orders", Serde.LONG, DocSamples.json());
        var order = new DocSamples.Order("lock gate", 2);

        var record = topic.record(7L, order);

        assertThat(record.key()).isEqualTo(Serde.LONG.serialize(7L));
        assertThat(record.value()).asString().isEqualTo("{\"item\":\"lock gate\",\"pieces\":2}");
        assertThat(topic.record(null, null).value()).isNull();
    }
}
