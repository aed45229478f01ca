// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import dev.weir.broker.metrics.NodeMetric;
import dev.weir.broker.metrics.NodeMetrics;
import dev.weir.broker.security.AccessControl;
import dev.weir.broker.security.AuditLog;
import dev.weir.broker.security.Authorizer;
import dev.weir.broker.security.DenialRecorder;

/// Creates the [AccessControl] of a node.
final class AuthorizationWiring {
    private AuthorizationWiring() {}

    static AccessControl create(Authorizer authorizer, AuditLog audit, NodeMetrics metrics) {
        var denials = new DenialRecorder(audit, System::nanoTime);
        metrics.count(NodeMetric.ACL_DENIALS, denials::count);
        return new AccessControl(authorizer, denials);
    }
}
