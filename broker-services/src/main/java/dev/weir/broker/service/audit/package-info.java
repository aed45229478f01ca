// SPDX-License-Identifier: Apache-2.0

/// The audit log of logins, denials and changes of groups. [AuditRecorder] collects a node's
/// events, [AuditTopic] stores them in an internal topic, and [AuditService] searches that topic.
@NullMarked
package dev.weir.broker.service.audit;

import org.jspecify.annotations.NullMarked;
