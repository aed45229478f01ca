// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import dev.weir.broker.admin.EffectiveConfigs;
import dev.weir.broker.config.BrokerConfig;
import dev.weir.broker.grpc.survey.NodeReporters;
import dev.weir.broker.metadata.MetadataSource;
import dev.weir.broker.routing.Forwarding;
import dev.weir.broker.routing.NodeInquiry;
import dev.weir.broker.routing.PartitionBounds;
import dev.weir.broker.security.Access;
import dev.weir.broker.survey.ClusterSurvey;
import dev.weir.broker.survey.Incidents;
import dev.weir.broker.survey.Judge;
import dev.weir.broker.survey.OwnReport;
import dev.weir.broker.survey.SurveyRoom;
import dev.weir.broker.survey.Traffic;

import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// Puts the survey's parts together.
final class SurveySetup {

    private SurveySetup() {}

    static SurveyRoom room(
            NodeServices.Parts parts, Access access, Forwarding forwarding, NodeInquiry inquiry) {
        var metrics = parts.metrics();
        var traffic =
                new Traffic(metrics::producedBytes, metrics::fetchedBytes, forwarding.timers());
        traffic.start();
        var own =
                new OwnReport(
                        parts.identity().nodeId(),
                        parts.identity().version(),
                        ManagementFactory.getRuntimeMXBean().getStartTime(),
                        parts.identity()::clockDoubt,
                        parts.isGcOverloaded(),
                        directories(parts.config()),
                        parts.partitions(),
                        parts.groups(),
                        traffic);
        MetadataSource metadata = parts.metadata();
        var surveys =
                new ClusterSurvey(
                        own,
                        new NodeReporters(inquiry),
                        metadata,
                        new PartitionBounds(forwarding, parts.partitions()),
                        forwarding.timers());
        var incidents = new Incidents();
        var judge = new Judge(metadata, new EffectiveConfigs(parts.config()), incidents, surveys);
        var room = new SurveyRoom(metadata, access, incidents, judge, surveys);
        ClusterGauges.register(metrics, metadata, room, directories(parts.config()));
        return room;
    }

    private static List<Path> directories(BrokerConfig config) {
        var directories = new ArrayList<Path>();
        directories.add(config.dataDir());
        directories.addAll(config.logDirs());
        return directories;
    }
}
