// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.format;

import dev.weir.common.ExpectedFailure;

/// An object is corrupt, is not the expected one, or was written by a newer version of Weir.
public final class RemoteFormatException extends RuntimeException implements ExpectedFailure {

    RemoteFormatException(String subject, String reason) {
        super("cannot decode " + subject + ": " + reason);
    }
}
