// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import dev.weir.broker.admin.EffectiveConfigs;
import dev.weir.broker.config.BrokerConfig;
import dev.weir.broker.grpc.survey.NodeReporters;
import dev.weir.broker.health.HealthService;
import dev.weir.broker.routing.Forwarding;
import dev.weir.broker.routing.NodeInquiry;
import dev.weir.broker.routing.PartitionBounds;
import dev.weir.broker.security.Access;
import dev.weir.broker.survey.ClusterSurvey;
import dev.weir.broker.survey.DiskSpace;
import dev.weir.broker.survey.Incidents;
import dev.weir.broker.survey.NodeMonitor;
import dev.weir.broker.survey.OwnReport;
import dev.weir.broker.survey.PeerMonitor;
import dev.weir.broker.survey.Reporters;
import dev.weir.broker.survey.SurveyRoom;
import dev.weir.broker.survey.Traffic;
import dev.weir.turns.StreamTimers;

import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// Wires the survey of the nodes and the health service, and starts their monitors.
///
/// @param incidents the caller subscribes it to the metadata
record SurveySetup(SurveyRoom room, HealthService health, Incidents incidents) {

    static SurveySetup start(
            NodeServices.Parts parts, Access access, Forwarding forwarding, NodeInquiry inquiry) {
        var metadata = parts.metadata();
        var disks = new DiskSpace(directories(parts.config()));
        var reporters = new NodeReporters(inquiry);
        var surveys =
                new ClusterSurvey(
                        ownReport(parts, disks, reporters, forwarding.timers()),
                        reporters,
                        metadata,
                        new PartitionBounds(forwarding, parts.partitions()),
                        forwarding.timers());
        var incidents = new Incidents();
        var health =
                new HealthService(
                        metadata,
                        access,
                        new EffectiveConfigs(parts.config()),
                        incidents,
                        surveys,
                        parts.config().kafkaAdvertisedAddress() != null);
        ClusterGauges.register(parts.metrics(), metadata, health, disks);
        return new SurveySetup(new SurveyRoom(metadata, access, surveys), health, incidents);
    }

    private static OwnReport ownReport(
            NodeServices.Parts parts, DiskSpace disks, Reporters reporters, StreamTimers timers) {
        var metrics = parts.metrics();
        int nodeId = parts.identity().nodeId();
        var traffic = new Traffic(metrics::producedBytes, metrics::fetchedBytes, timers);
        traffic.start();
        var peers = new PeerMonitor(nodeId, parts.metadata()::image, reporters, timers);
        peers.start();
        var monitor =
                new NodeMonitor(
                        new NodeMonitor.Sources(
                                parts.metadata(),
                                parts.followed()::offset,
                                parts.partitions(),
                                parts.oldestWorkMs(),
                                disks,
                                metrics,
                                peers,
                                parts.problems()),
                        timers);
        monitor.start();
        return new OwnReport(
                nodeId,
                parts.identity().version(),
                ManagementFactory.getRuntimeMXBean().getStartTime(),
                parts.identity()::clockDoubt,
                parts.isGcOverloaded(),
                disks,
                monitor,
                parts.partitions(),
                parts.groups(),
                traffic);
    }

    private static List<Path> directories(BrokerConfig config) {
        var directories = new ArrayList<Path>();
        directories.add(config.dataDir());
        directories.addAll(config.logDirs());
        return directories;
    }
}
