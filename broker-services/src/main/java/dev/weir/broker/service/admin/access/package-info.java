// SPDX-License-Identifier: Apache-2.0

/// Changes and lists users, ACLs and client quotas, and blocks users. The packages
/// `foundation.security` and `foundation.limits.quota` enforce these settings.
@NullMarked
package dev.weir.broker.service.admin.access;

import org.jspecify.annotations.NullMarked;
