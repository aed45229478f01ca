// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.broker.metrics.RequestMeters;
import dev.weir.broker.produce.ProduceService;
import dev.weir.broker.routing.PartitionRouter;
import dev.weir.broker.security.AccessControl;
import dev.weir.broker.security.Authorizer;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.TopicImage;
import dev.weir.metadata.record.MetadataRecord;
import dev.weir.metadata.record.PartitionCreated;
import dev.weir.metadata.record.TopicCreated;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/// One run of one seed of producers that send all they have to one node, while leaders change: the
/// real senders of a node, with the real order of what they forward, over a model of each partition
/// and of the way to the other nodes.
final class ForwardingSimulation {

    /// The node to which producers are connected; it leads now and then, as the others do.
    static final int GATEWAY = 1;

    static final int NODES = 3;

    /// Faults stop here, in virtual milliseconds.
    private static final long HEAL_AT_MS = 3_000;

    /// All must be answered here: a batch may wait five seconds for a leader.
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
    private long numbers;

    /// Runs a seed to its end, or to the first violation.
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
        var router = new PartitionRouter(GATEWAY, () -> image, net, access);
        produceService = new ProduceService(router, net, new Meters());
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
                // Every event is checked where it happens.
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
                partitions.size() + " partitions, a fault each " + faultMs + " ms",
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

    /// What the gateway knows of leaders has changed.
    void onImageChanged() {
        var records = new ArrayList<MetadataRecord>();
        records.add(new TopicCreated(TOPIC_ID, "t"));
        for (var partition : partitions) {
            records.add(
                    new PartitionCreated(TOPIC_ID, partition.id().partition(), partition.image()));
        }
        image = ClusterImage.EMPTY.with(records);
    }

    /// Keeps the first one: what throws in the middle of a node's work is answered as its defect.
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

    /// Numbers of batches, producers and connections rise and never come again.
    long nextNumber() {
        return ++numbers;
    }
}
