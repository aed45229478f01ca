// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import java.lang.classfile.ClassFile;
import java.lang.classfile.constantpool.Utf8Entry;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Pattern;

/// A graph of which Weir packages depend on which others. It is built by reading class files,
/// starting at a root class and following all references to other Weir classes. Immutable.
final class PackageDependencyGraph {

    /// Matches a class name on its own and within a descriptor or signature.
    private static final Pattern WEIR_CLASS = Pattern.compile("dev/weir/[\\w/$]+");

    /// By package, the packages that refer to it directly.
    private final Map<String, Set<String>> referrers = new HashMap<>();

    /// @param classFiles returns the class file for a binary class name
    PackageDependencyGraph(String rootClass, Function<String, byte[]> classFiles) {
        var seen = new HashSet<>(List.of(rootClass));
        for (var queue = new ArrayDeque<>(seen); !queue.isEmpty(); ) {
            var name = queue.remove();
            for (var referenced : referencedClasses(classFiles.apply(name))) {
                referrers
                        .computeIfAbsent(packageOf(referenced), _ -> new HashSet<>())
                        .add(packageOf(name));
                if (seen.add(referenced)) {
                    queue.add(referenced);
                }
            }
        }
    }

    private static Set<String> referencedClasses(byte[] classFile) {
        var names = new HashSet<String>();
        for (var entry : ClassFile.of().parse(classFile).constantPool()) {
            if (entry instanceof Utf8Entry text) {
                for (var matcher = WEIR_CLASS.matcher(text.stringValue()); matcher.find(); ) {
                    names.add(matcher.group().replace('/', '.'));
                }
            }
        }
        return names;
    }

    static String packageOf(String className) {
        return className.substring(0, Math.max(0, className.lastIndexOf('.')));
    }

    /// Returns a package and all packages that depend on it, directly or indirectly.
    Set<String> withDependents(String packageName) {
        var found = new HashSet<>(List.of(packageName));
        for (var queue = new ArrayDeque<>(found); !queue.isEmpty(); ) {
            for (var referrer : referrers.getOrDefault(queue.remove(), Set.of())) {
                if (found.add(referrer)) {
                    queue.add(referrer);
                }
            }
        }
        return found;
    }
}
