// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.disk;

import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/// Explains permission errors in terms of file ownership, so that they are not mistaken for a
/// failing disk. Reads the real file system. Thread-safe.
public final class PermissionDiagnostics {

    private static final String DENIED_SUFFIX = " (Permission denied)";
    private static final int MAX_CAUSES = 16;

    private PermissionDiagnostics() {}

    /// Returns the cause and the remedy if the failure, or one of its causes, is a denied access.
    public static Optional<String> explain(Throwable failure) {
        Throwable cause = failure;
        for (int depth = 0; cause != null && depth < MAX_CAUSES; depth++) {
            if (cause instanceof AccessDeniedException denied && denied.getFile() != null) {
                return Optional.of(describe(Path.of(denied.getFile()), currentUser()));
            }
            var message = String.valueOf(cause.getMessage());
            if (cause instanceof FileNotFoundException && message.endsWith(DENIED_SUFFIX)) {
                var file = message.substring(0, message.length() - DENIED_SUFFIX.length());
                return Optional.of(describe(Path.of(file), currentUser()));
            }
            cause = cause.getCause();
        }
        return Optional.empty();
    }

    /// Returns the cause and the remedy if the path belongs to another user and is not writable.
    public static Optional<String> explainIfForeign(Path path) {
        if (!Files.exists(path) || Files.isWritable(path)) {
            return Optional.empty();
        }
        var user = currentUser();
        return owner(path).filter(owner -> !owner.equals(user)).map(_ -> describe(path, user));
    }

    /// Describes the nearest existing path, because one of the parent directories is at fault if a
    /// file cannot be created or seen.
    static String describe(Path denied, String user) {
        var path = denied.toAbsolutePath();
        while (!Files.exists(path) && path.getParent() != null) {
            path = path.getParent();
        }
        var owner = owner(path).orElse("an unknown user");
        if (owner.equals(user)) {
            return "permission denied: %s belongs to %s, who lacks read or write permission for it: run 'chmod u+rwX %s' and start again"
                    .formatted(path, user, path);
        }
        return "permission denied: %s belongs to %s, and this process runs as %s: run 'chown -R %s' on data.dir, metadata.dir and data.extra.dirs, and start again"
                .formatted(path, owner, user, user);
    }

    /// The JVM reports "?" for a user id without a name, which is common in containers.
    private static String currentUser() {
        var name = System.getProperty("user.name", "?");
        return name.equals("?") ? owner(Path.of("/proc/self")).orElse(name) : name;
    }

    private static Optional<String> owner(Path path) {
        try {
            return Optional.of(Files.getOwner(path).getName());
        } catch (IOException e) {
            return Optional.empty();
        }
    }
}
