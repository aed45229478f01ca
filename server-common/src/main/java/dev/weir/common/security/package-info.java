// SPDX-License-Identifier: Apache-2.0
/// The values of the security metadata: password verifiers, ACLs and quotas, with their validation
/// and the evaluation of ACLs.
///
/// The constructors accept whatever the log may contain. The rules for new values are in the
/// validators, so that they can become stricter without making old records unreadable.
@NullMarked
package dev.weir.common.security;

import org.jspecify.annotations.NullMarked;
