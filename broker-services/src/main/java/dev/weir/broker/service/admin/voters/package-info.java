// SPDX-License-Identifier: Apache-2.0

/// Changes the voters of the metadata quorum to a target set of nodes while the cluster is running.
@NullMarked
package dev.weir.broker.service.admin.voters;

import org.jspecify.annotations.NullMarked;
