// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.broker.cluster.routing.LeaderRouter;
import dev.weir.broker.cluster.routing.RequestPartitionResolver;
import dev.weir.broker.foundation.limits.ApiLimits;
import dev.weir.broker.foundation.limits.quota.QuotaEnforcer;
import dev.weir.broker.foundation.limits.request.RequestResources;
import dev.weir.broker.foundation.metrics.RequestMeters;
import dev.weir.broker.foundation.security.AccessControl;
import dev.weir.broker.foundation.security.Authorizer;
import dev.weir.broker.service.produce.ProduceService;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.TopicImage;
import dev.weir.metadata.record.MetadataRecord;
import dev.weir.metadata.record.PartitionCreated;
import dev.weir.metadata.record.TopicCreated;
import dev.weir.time.Clock;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/// Simulates producers that send all their batches to one node, which forwards them while partition
/// leaders change. The real [ProduceService] and [LeaderRouter] run over models of the partitions
/// and the network.
///
/// The invariants are:
/// - `A1`: an acknowledged batch is committed at the acknowledged offset.
/// - `A3`: a rejected batch is not stored.
/// - `F1`: no batch is stored twice.
/// - `N`: the batches of a connection are stored in the order in which they were sent.
/// - `U`: a sequence gap is reported only after an earlier batch has failed or may be lost.
/// - `H`: every batch gets a response, unless its connection was closed.
/// - `Z`: a batch is completed at most once, and its buffer is released once, before that.
final class ForwardingSimulation {

    /// The node to which the producers connect. Like the others, it is sometimes the leader.
    static final int GATEWAY = 1;

    static final int NODES = 3;

    /// The virtual time at which fault injection stops.
    private static final long HEAL_AT_MS = 3_000;

    /// The virtual time by which every batch must have a response. A batch may wait five seconds
    /// for a leader.
    private static final long END_MS = 9_000;

    private static final UUID TOPIC_ID = new UUID(7, 7);

    private final SimulationEngine engine;
    private final ForwardingCounters counters = new ForwardingCounters();
    private final List<ForwardingPartitionModel> partitions = new ArrayList<>();
    private final List<SimForwardingProducer> producers = new ArrayList<>();
    private final SimForwardingNetwork net;
    private final ProduceService produceService;
    private final int faultMs;
    private ClusterImage image = ClusterImage.EMPTY;
    private @Nullable InvariantViolation violation;
    private boolean isFaulty = true;
    private long lastNumber;

    /// Runs a seed to its end or to the first invariant violation.
    static SimulationResult run(long seed, boolean isTracing) {
        return new ForwardingSimulation(seed, isTracing).run(seed);
    }

    private ForwardingSimulation(long seed, boolean isTracing) {
        engine = new SimulationEngine(seed, isTracing);
        faultMs = engine.pick(60, 150, 400);
        net = new SimForwardingNetwork(this);
        int partitionCount = engine.pick(1, 1, 2);
        for (int partition = 0; partition < partitionCount; partition++) {
            partitions.add(new ForwardingPartitionModel(this, TOPIC_ID, partition));
        }
        onImageChanged();
        var access = new AccessControl(Authorizer.ALLOW_ALL);
        var resolver = new RequestPartitionResolver(GATEWAY, () -> image, net, access);
        // The service uses only the meters; the adapters enforce the limits and budgets.
        var resources =
                new RequestResources(
                        new ApiLimits(1, 1, 1, 1, 1, 1, 1, 1),
                        1,
                        null,
                        null,
                        new Meters(),
                        QuotaEnforcer.none());
        var router =
                new LeaderRouter(
                        GATEWAY,
                        resolver::leader,
                        Clock.of(() -> net.nowMs() * 1_000_000, () -> 0),
                        net);
        produceService = new ProduceService(resolver, router, net, resources);
        for (int i = 0; i < 3; i++) {
            producers.add(new SimForwardingProducer(this, i > 0));
        }
    }

    private final class Meters implements RequestMeters {

        @Override
        public void produced(long records) {
            counters.storedLocally += records;
        }

        @Override
        public void produceForwarded(long records) {
            counters.storedRemotely += records;
        }
    }

    private SimulationResult run(long seed) {
        try {
            partitions.forEach(ForwardingPartitionModel::elect);
            producers.forEach(SimForwardingProducer::start);
            engine.schedule(faultMs, "fault", this::injectRandomFault);
            engine.schedule(HEAL_AT_MS, "heal", this::heal);
            while (violation == null && engine.step(END_MS)) {
                // The events check the invariants themselves.
            }
            producers.forEach(SimForwardingProducer::checkFinalState);
        } catch (RuntimeException | Error e) {
            reportViolation("BROKEN", e.toString(), e);
        }
        var trace = new ArrayList<String>();
        engine.traceTail().forEach(trace::add);
        return new SimulationResult(
                seed,
                violation,
                engine.nowMs(),
                engine.events(),
                engine.hash(),
                counters,
                partitions.size() + " partitions, one fault every " + faultMs + " ms",
                trace);
    }

    private void injectRandomFault() {
        if (!isFaulty) {
            return;
        }
        engine.schedule(1 + engine.nextInt(2 * faultMs), "fault", this::injectRandomFault);
        switch (engine.nextInt(8)) {
            case 0, 1, 2 -> partitions.get(engine.nextInt(partitions.size())).elect();
            case 3 -> net.breakStream();
            case 4 -> net.pause();
            case 5, 6 -> net.pauseReplicas();
            default -> producers.get(engine.nextInt(producers.size())).reconnect();
        }
    }

    private void heal() {
        isFaulty = false;
        partitions.forEach(ForwardingPartitionModel::heal);
    }

    /// Rebuilds the gateway's metadata image after a leader change.
    void onImageChanged() {
        var records = new ArrayList<MetadataRecord>();
        records.add(new TopicCreated(TOPIC_ID, "t"));
        for (var partition : partitions) {
            records.add(
                    new PartitionCreated(TOPIC_ID, partition.id().partition(), partition.image()));
        }
        image = ClusterImage.EMPTY.with(records);
    }

    /// Records the first violation. It is not thrown, because the code under test would turn the
    /// exception into an internal error response.
    void reportViolation(String invariant, String message, @Nullable Throwable cause) {
        if (violation == null) {
            engine.trace("VIOLATED " + invariant + ": " + message);
            violation =
                    cause == null
                            ? new InvariantViolation(invariant, message)
                            : new InvariantViolation(invariant, message, cause);
        }
    }

    SimulationEngine engine() {
        return engine;
    }

    ForwardingCounters counters() {
        return counters;
    }

    ProduceService produceService() {
        return produceService;
    }

    TopicImage topic() {
        return image.topics().topic(TOPIC_ID).orElseThrow();
    }

    List<ForwardingPartitionModel> partitions() {
        return partitions;
    }

    boolean isFaulty() {
        return isFaulty;
    }

    /// Returns a unique, increasing number for a connection or producer.
    long nextNumber() {
        return ++lastNumber;
    }
}
