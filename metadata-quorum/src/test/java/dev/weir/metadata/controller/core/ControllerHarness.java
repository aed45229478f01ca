// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.common.config.ConfigKeys;
import dev.weir.metadata.codec.MetadataBatchCodec;
import dev.weir.metadata.controller.core.ControllerEvent.BecameLeader;
import dev.weir.metadata.controller.core.ControllerEvent.CommandReceived;
import dev.weir.metadata.controller.core.ControllerEvent.EntryApplied;
import dev.weir.metadata.controller.core.ControllerEvent.Tick;
import dev.weir.metadata.image.ApplyResult.Applied;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.MetadataBatch;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;

/// Runs an [ActiveController] on a simulated single-voter log. The test controls the clock and
/// decides when proposals are committed.
final class ControllerHarness {

    final ActiveController controller;
    final TreeMap<Long, CommandOutcome> replies = new TreeMap<>();
    final List<ControllerEffect> effects = new ArrayList<>();
    final ArrayDeque<MetadataBatch> proposed = new ArrayDeque<>();

    ClusterImage image = ClusterImage.EMPTY;
    long term = 1;
    long index = 1;
    long nowMs = 1_000;
    private long lastCommandId;

    ControllerHarness(ControllerSettings settings) {
        controller = new ActiveController(settings, ConfigKeys::validate, UUID::randomUUID);
    }

    /// Returns a harness with an active controller whose proposals have all been applied.
    static ControllerHarness active() {
        var log = new ControllerHarness(ControllerSettings.DEFAULT);
        log.handle(new BecameLeader(log.term, log.image));
        log.commitAll();
        return log;
    }

    /// Like [#active], with broker 1 registered and live.
    static ControllerHarness withBroker() {
        return withBrokers(1);
    }

    /// Like [#active], with brokers 1 to `count` registered and live.
    static ControllerHarness withBrokers(int count) {
        var log = active();
        for (var node = 1; node <= count; node++) {
            log.submit(
                    ControllerFixtures.register(
                            node,
                            ControllerFixtures.incarnation(node),
                            0,
                            false,
                            ControllerFixtures.directory(node)));
            log.commitAll();
            log.handle(
                    new ControllerEvent.StreamOpened(node, ControllerFixtures.incarnation(node)));
            log.commitAll();
        }
        return log;
    }

    void handle(ControllerEvent event) {
        for (var effect : controller.handle(event, nowMs)) {
            effects.add(effect);
            switch (effect) {
                case ControllerEffect.Propose propose ->
                        proposed.add(MetadataBatchCodec.decode(propose.encoded()));
                case ControllerEffect.Reply(var id, var outcome) -> {
                    if (replies.put(id, outcome) != null) {
                        throw new AssertionError("command " + id + " got two replies");
                    }
                }
                case ControllerEffect.Activated _,
                        ControllerEffect.Deactivated _,
                        ControllerEffect.Probe _,
                        ControllerEffect.Identify _,
                        ControllerEffect.RegistrationRejected _,
                        ControllerEffect.SessionEnded _ -> {}
            }
        }
    }

    long submit(ControllerCommand command) {
        handle(new CommandReceived(++lastCommandId, command));
        return lastCommandId;
    }

    /// Commits and applies the oldest proposal.
    void commit() {
        var batch = proposed.remove();
        var result = image.apply(batch, term, ++index);
        if (result instanceof Applied(var next, _)) {
            image = next;
        }
        handle(new EntryApplied(term, index, batch, result));
    }

    void commitAll() {
        while (!proposed.isEmpty()) {
            commit();
        }
    }

    void tick(long ms) {
        nowMs += ms;
        handle(new Tick());
    }

    /// Advances the clock by `ms`, ticking at the regular interval.
    void advance(long ms) {
        for (var passed = 0L; passed < ms; passed += ControllerSettings.DEFAULT.tickMs()) {
            tick(ControllerSettings.DEFAULT.tickMs());
        }
    }

    Optional<CommandOutcome> reply(long commandId) {
        return Optional.ofNullable(replies.get(commandId));
    }
}
