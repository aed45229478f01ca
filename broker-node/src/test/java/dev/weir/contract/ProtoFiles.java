// SPDX-License-Identifier: Apache-2.0
package dev.weir.contract;

import com.google.protobuf.Descriptors.FileDescriptor;

import dev.weir.contract.MainSources.Source;

import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/// Loads the descriptors of the project's `.proto` files from their generated classes.
final class ProtoFiles {

    private ProtoFiles() {}

    /// Returns the descriptor of every file in every module.
    static List<FileDescriptor> load() throws IOException, ReflectiveOperationException {
        var descriptors = new ArrayList<FileDescriptor>();
        for (var source : MainSources.find("proto")) {
            descriptors.add(descriptor(source));
        }
        return descriptors;
    }

    private static FileDescriptor descriptor(Source source)
            throws IOException, ReflectiveOperationException {
        var text = Files.readString(source.file());
        var name =
                option(text, "java_package").map(each -> each + ".").orElse("")
                        + option(text, "java_outer_classname").orElse(defaultClassName(source));
        // protoc adds the suffix if the file declares a type with the same name.
        for (var className : List.of(name + "OuterClass", name)) {
            if (ProtoFiles.class.getResource("/" + className.replace('.', '/') + ".class") != null
                    && Class.forName(className).getMethod("getDescriptor").invoke(null)
                            instanceof FileDescriptor descriptor
                    && descriptor.getName().equals(source.name())) {
                return descriptor;
            }
        }
        throw new AssertionError(
                "cannot check "
                        + source.file()
                        + ", because its generated class "
                        + name
                        + " is not on the class path: add its module to the dependencies of"
                        + " broker-node");
    }

    private static String defaultClassName(Source source) {
        var name = new StringBuilder();
        for (var word : source.file().getFileName().toString().replace(".proto", "").split("_")) {
            name.append(Character.toUpperCase(word.charAt(0))).append(word.substring(1));
        }
        return name.toString();
    }

    private static Optional<String> option(String text, String name) {
        var matcher = Pattern.compile("(?m)^option " + name + " = \"(.*)\";").matcher(text);
        return matcher.find() ? Optional.of(matcher.group(1)) : Optional.empty();
    }
}
