// SPDX-License-Identifier: Apache-2.0

/// Submits the commands of the admin services to the controller, and waits until this node has
/// applied their changes.
@NullMarked
package dev.weir.broker.service.admin.command;

import org.jspecify.annotations.NullMarked;
