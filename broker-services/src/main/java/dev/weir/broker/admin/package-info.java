// SPDX-License-Identifier: Apache-2.0

/// What may be changed about the cluster: topics, records, brokers, the quorum.
///
/// Checks what is wanted, has the controller decide it, and waits until this node has followed.
/// Holds no state. A door calls [dev.weir.broker.admin.AdminServices]; the room must not see one.
@NullMarked
package dev.weir.broker.admin;

import org.jspecify.annotations.NullMarked;
