// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.resend.wire;

import dev.weir.client.Admin;

/// Checks whether a topic is compacted. It uses `DescribeTopic`, which returns `cleanup.policy`
/// even if the caller lacks `DESCRIBE_CONFIGS`.
public final class CleanupPolicyLookup {

    private CleanupPolicyLookup() {}

    /// Returns whether the topic is compacted. Blocks and fails like [Admin#describeTopic].
    public static boolean isCompacted(Admin admin, String topic) {
        return admin.describeTopic(topic).getTopic().getConfigsList().stream()
                .filter(config -> config.getName().equals("cleanup.policy"))
                .anyMatch(config -> config.getValue().contains("compact"));
    }
}
