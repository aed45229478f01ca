// SPDX-License-Identifier: Apache-2.0
import java.io.ByteArrayInputStream;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassFile.StackMapsOption;
import java.lang.classfile.ClassFileVersion;
import java.lang.classfile.ClassHierarchyResolver;
import java.lang.classfile.ClassTransform;
import java.lang.classfile.CodeTransform;
import java.util.Map;

/// A build step that adds stack map frames to library classes compiled for Java 5 or earlier. The
/// JVM's AOT cache excludes classes without them, so every start would otherwise load and verify
/// these classes again, most notably picocli's.
final class OldClasses {

    /// The first class file version with stack maps (Java 6).
    private static final int MIN_MAJOR_VERSION = 50;

    private static final int MAJOR_VERSION_OFFSET = 7;
    private static final String CLASS_SUFFIX = ".class";

    private OldClasses() {}

    /// Replaces each old class in `entries` with a copy that has stack maps.
    ///
    /// @param entries the contents of a jar, by entry name
    static void addStackMaps(Map<String, byte[]> entries) {
        var resolver =
                ClassHierarchyResolver.ofResourceParsing(
                                type -> {
                                    var name = type.descriptorString();
                                    var bytes =
                                            entries.get(
                                                    name.substring(1, name.length() - 1)
                                                            + CLASS_SUFFIX);
                                    return bytes == null ? null : new ByteArrayInputStream(bytes);
                                })
                        .orElse(ClassHierarchyResolver.defaultResolver());
        var classes =
                ClassFile.of(
                        StackMapsOption.GENERATE_STACK_MAPS,
                        ClassFile.ClassHierarchyResolverOption.of(resolver));
        entries.replaceAll(
                (name, bytes) ->
                        name.endsWith(CLASS_SUFFIX)
                                        && bytes[MAJOR_VERSION_OFFSET] < MIN_MAJOR_VERSION
                                ? withStackMaps(classes, bytes)
                                : bytes);
    }

    private static byte[] withStackMaps(ClassFile classes, byte[] old) {
        return classes.transformClass(
                classes.parse(old),
                ClassTransform.transformingMethodBodies(CodeTransform.ACCEPT_ALL)
                        .andThen(
                                (builder, element) -> {
                                    if (element instanceof ClassFileVersion) {
                                        builder.withVersion(MIN_MAJOR_VERSION, 0);
                                    } else {
                                        builder.with(element);
                                    }
                                }));
    }
}
