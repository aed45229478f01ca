// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;

import dev.weir.metadata.controller.core.CommandOutcome;
import dev.weir.metadata.controller.core.CommandRejection;
import dev.weir.metadata.controller.core.CommandResult;
import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.metadata.v1.BrokerProcess;
import dev.weir.metadata.v1.Command;
import dev.weir.metadata.v1.CreateTopic;
import dev.weir.metadata.v1.ElectLeaders;
import dev.weir.metadata.v1.Outcome;
import dev.weir.metadata.v1.RegisterBroker;
import dev.weir.metadata.v1.Rejected;

import org.junit.jupiter.api.Test;

import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.OptionalInt;

/// Round-trips random instances of every controller command and outcome, and checks that malformed
/// input is rejected.
class CommandCodecTest {

    private static final int ROUNDS = 50;

    @Test
    void everyCommandRoundTrips() throws Exception {
        var cases = new HashSet<Command.CommandCase>();
        for (var type : RandomValueGenerator.concreteTypes(ControllerCommand.class)) {
            for (long seed = 0; seed < ROUNDS; seed++) {
                var command = (ControllerCommand) new RandomValueGenerator(seed).value(type);

                var bytes = CommandCodec.encode(command);

                assertThat(CommandCodec.decode(bytes)).as("seed %d", seed).isEqualTo(command);
                cases.add(Command.parseFrom(bytes).getCommandCase());
            }
        }
        // Every field of the protobuf oneof is used by a command, except for an obsolete one.
        assertThat(EnumSet.complementOf(EnumSet.copyOf(cases)))
                .containsExactlyInAnyOrder(
                        Command.CommandCase.COMMAND_NOT_SET,
                        Command.CommandCase.REPORT_REPLICA_LIMIT);
    }

    @Test
    void everyResultRoundTrips() {
        for (var type : RandomValueGenerator.concreteTypes(CommandResult.class)) {
            for (long seed = 0; seed < ROUNDS; seed++) {
                var result = (CommandResult) new RandomValueGenerator(seed).value(type);

                assertRoundTrips(new CommandOutcome.Committed(result, seed));
            }
        }
    }

    @Test
    void everyRejectionRoundTrips() {
        for (var code : CommandRejection.Code.values()) {
            assertRoundTrips(
                    new CommandOutcome.Rejected(new CommandRejection(code, "because " + code), 9));
        }
    }

    @Test
    void notControllerAndUnknownOutcomesRoundTrip() {
        assertRoundTrips(new CommandOutcome.NotController(OptionalInt.of(3)));
        assertRoundTrips(new CommandOutcome.NotController(OptionalInt.empty()));
        assertRoundTrips(new CommandOutcome.Unknown("who knows"));
    }

    @Test
    void rejectsMalformedCommands() {
        var shortId = BrokerProcess.newBuilder().setNodeId(1).setIncarnation(bytes(15));
        var otherKind = ElectLeaders.newBuilder().setKind("RANDOM");
        for (var bad :
                List.of(
                        Command.newBuilder(),
                        Command.newBuilder().setQueryRegistration(0),
                        Command.newBuilder().setStartShutdown(shortId),
                        Command.newBuilder().setElectLeaders(otherKind),
                        Command.newBuilder().setRegisterBroker(RegisterBroker.newBuilder()))) {
            assertRejected(bad.build().toByteString());
        }
        assertRejected(bytes(7));
        assertThatThrownBy(() -> CommandOutcomeCodec.decode(ByteString.EMPTY))
                .isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void rejectsCommandWithUnknownFields() {
        var more =
                UnknownFieldSet.newBuilder()
                        .addField(99, UnknownFieldSet.Field.newBuilder().addVarint(1).build())
                        .build();
        var topic = CreateTopic.newBuilder().setTopicId(bytes(16)).setName("orders");
        var known = Command.newBuilder().setCreateTopic(topic).build();
        assertThat(CommandCodec.decode(known.toByteString()))
                .isInstanceOf(ControllerCommand.CreateTopic.class);

        assertRejected(known.toBuilder().setUnknownFields(more).build().toByteString());
        assertRejected(
                Command.newBuilder()
                        .setCreateTopic(topic.setUnknownFields(more))
                        .build()
                        .toByteString());
    }

    @Test
    void unknownRejectionCodeDecodesAsUnsupportedVersion() {
        var rejected = Rejected.newBuilder().setCode("TOO_LATE_AT_NIGHT").setMessage("sleep first");
        var bytes = Outcome.newBuilder().setRejected(rejected).build().toByteString();

        assertThat(CommandOutcomeCodec.decode(bytes))
                .isEqualTo(
                        new CommandOutcome.Rejected(
                                new CommandRejection(
                                        CommandRejection.Code.UNSUPPORTED_VERSION, "sleep first"),
                                0));
    }

    private static void assertRejected(ByteString bytes) {
        assertThatThrownBy(() -> CommandCodec.decode(bytes))
                .isInstanceOf(IllegalArgumentException.class);
    }

    private static void assertRoundTrips(CommandOutcome outcome) {
        assertThat(CommandOutcomeCodec.decode(CommandOutcomeCodec.encode(outcome)))
                .isEqualTo(outcome);
    }

    private static ByteString bytes(int size) {
        return ByteString.copyFrom(new byte[size]);
    }
}
