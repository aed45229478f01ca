// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.admin;

import dev.weir.broker.cluster.routing.OffsetLookupService;
import dev.weir.broker.foundation.config.BrokerConfigKey;
import dev.weir.broker.foundation.config.Listener;
import dev.weir.broker.foundation.limits.ApiLimits;
import dev.weir.broker.foundation.limits.quota.QuotaEnforcer;
import dev.weir.broker.foundation.metadata.AppliedOffsetTracker;
import dev.weir.broker.foundation.metadata.MetadataSource;
import dev.weir.broker.foundation.security.AccessControl;
import dev.weir.broker.foundation.security.authn.CertificateUserMapper;
import dev.weir.broker.service.admin.access.AclService;
import dev.weir.broker.service.admin.access.PermissionService;
import dev.weir.broker.service.admin.access.QuotaService;
import dev.weir.broker.service.admin.access.SecurityCommandSubmitter;
import dev.weir.broker.service.admin.access.UserBlockService;
import dev.weir.broker.service.admin.access.UserService;
import dev.weir.broker.service.admin.command.CommandSubmitter;
import dev.weir.broker.service.admin.loss.LossService;
import dev.weir.broker.service.admin.voters.VoterChangeService;

/// Bundles the administrative services that the protocol adapters share.
///
/// @param topics creates, alters and deletes topics
/// @param configs describes and alters configurations
/// @param cluster elects leaders and unregisters brokers
/// @param voters changes the voters of the metadata quorum
/// @param records deletes records
/// @param losses lists and acknowledges possible losses of records
/// @param users manages passwords
/// @param blocks blocks users
/// @param acls manages ACLs
/// @param quotas manages client quotas
/// @param permissions reports the actions that a caller may not take
public record AdminServices(
        TopicAdminService topics,
        ConfigAdminService configs,
        ClusterAdminService cluster,
        VoterChangeService voters,
        DeleteRecordsService records,
        LossService losses,
        UserService users,
        UserBlockService blocks,
        AclService acls,
        QuotaService quotas,
        PermissionService permissions) {

    /// Creates the services.
    ///
    /// @param appliedOffset the metadata offset that this node's replicas have applied
    /// @param configs resolves the effective configuration on this node
    /// @param leaderOffsets fetches offsets from partition leaders
    /// @param enforcer limits the rate of partition changes
    public static AdminServices of(
            MetadataSource metadata,
            AppliedOffsetTracker appliedOffset,
            AccessControl access,
            ApiLimits limits,
            EffectiveConfigs configs,
            OffsetLookupService leaderOffsets,
            QuotaEnforcer enforcer) {
        var submitter = new CommandSubmitter(metadata, appliedOffset);
        var security = new SecurityCommandSubmitter(submitter);
        return new AdminServices(
                new TopicAdminService(metadata, access, limits, configs, submitter, enforcer, true),
                new ConfigAdminService(metadata, access, configs, submitter),
                new ClusterAdminService(metadata, access, submitter),
                new VoterChangeService(metadata, access, submitter),
                new DeleteRecordsService(
                        metadata, access, limits, configs, leaderOffsets, submitter),
                new LossService(access, submitter),
                new UserService(access, security, !configs.config().isOpen(Listener.CLIENT)),
                new UserBlockService(access, security),
                new AclService(
                        access,
                        security,
                        CertificateUserMapper.of(configs.config()),
                        configs.config().find(BrokerConfigKey.TLS_DIR) != null),
                new QuotaService(access, security),
                new PermissionService(access, security));
    }
}
