// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.log;

import dev.weir.common.ExpectedFailure;

/// A job cannot continue now, for a reason other than a failed request to the store.
final class JobException extends RuntimeException implements ExpectedFailure {

    JobException(String reason) {
        super(reason);
    }
}
