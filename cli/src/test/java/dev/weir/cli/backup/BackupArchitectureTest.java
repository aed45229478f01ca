// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.util.List;

/// Enforces that only [BackupPruner] decides what is deleted from a backup.
@Tag("long")
class BackupArchitectureTest {
    private static final JavaClasses CLASSES =
            new ClassFileImporter()
                    .withImportOption(new ImportOption.DoNotIncludeTests())
                    .importPackages("dev.weir.cli.backup");

    /// Returns the classes that access a member whose qualified name matches a pattern.
    private static List<String> usersOf(String pattern) {
        return CLASSES.stream()
                .flatMap(each -> each.getAccessesFromSelf().stream())
                .filter(
                        each ->
                                (each.getTargetOwner().getSimpleName() + "." + each.getName())
                                        .matches(pattern))
                .map(JavaAccess::getOriginOwner)
                .map(JavaClass::getSimpleName)
                .distinct()
                .toList();
    }

    @Test
    void onlyDirectoryDeletesTruncatesOrReplacesFiles() {
        assertThat(
                        usersOf(
                                "Files\\.(delete.*|move|copy|write.*|newOutputStream|newBufferedWriter|newByteChannel)"
                                    + "|.*Channel\\.truncate|DurableFiles\\..*|(File|RandomAccessFile|FileOutputStream|FileWriter)\\..*"
                                    + "|StandardOpenOption\\.(CREATE|TRUNCATE_EXISTING|DELETE_ON_CLOSE)"))
                .containsExactly("FileBackupStorage");
        assertThat(usersOf("FileChannel\\.open")).containsExactly("FileBackupStorage");
        assertThat(usersOf(".*BackupStorage\\.(replace|delete|retainSegments|resumeSegment)"))
                .containsExactly("BackupDirectory");
        assertThat(usersOf("ObjectStore\\.delete"))
                .containsExactlyInAnyOrder("BucketBackupStorage", "BucketBackupLock");
    }

    @Test
    void noClassListsOnlyOnePage() {
        assertThat(usersOf("ObjectStore\\.list")).isEmpty();
    }

    @Test
    void onlyPrunerReplacesManifestOrDeletesSettings() {
        assertThat(usersOf("BackupDirectory\\.(commit|deleteSettings)"))
                .containsExactly("BackupPruner");
    }
}
