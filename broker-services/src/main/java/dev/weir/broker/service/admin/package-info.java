// SPDX-License-Identifier: Apache-2.0

/// Administrative operations on topics, configurations, records, brokers and the metadata quorum,
/// independent of the wire protocol.
///
/// Protocol adapters reach the services through [dev.weir.broker.service.admin.AdminServices]. A
/// service authorizes and validates a request, submits it to the controller, and waits until this
/// node has applied the change. The services are stateless and must not depend on a protocol
/// adapter.
@NullMarked
package dev.weir.broker.service.admin;

import org.jspecify.annotations.NullMarked;
