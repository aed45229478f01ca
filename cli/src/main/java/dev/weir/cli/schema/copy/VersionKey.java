// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.schema.copy;

import dev.weir.api.v1.SchemaReference;
import dev.weir.api.v1.SchemaVersion;
import dev.weir.common.text.TextEscaper;

/// Identifies one version of a subject.
record VersionKey(String subject, int version) {
    static VersionKey of(SchemaVersion version) {
        return new VersionKey(version.getSubject(), version.getVersion());
    }

    static VersionKey of(SchemaReference reference) {
        return new VersionKey(reference.getSubject(), reference.getVersion());
    }

    @Override
    public String toString() {
        return "version " + version + " of subject " + TextEscaper.quote(subject);
    }
}
