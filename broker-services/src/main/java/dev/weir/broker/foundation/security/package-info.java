// SPDX-License-Identifier: Apache-2.0

/// Caller identity and authorization. A [RequestContext] carries the caller's [Principal], and
/// [AccessControl] checks operations on topics, groups and the cluster with the [Authorizer].
///
/// Services check authorization before doing anything else. This package does not depend on
/// partitions, groups or protocol adapters.
@NullMarked
package dev.weir.broker.foundation.security;

import org.jspecify.annotations.NullMarked;
