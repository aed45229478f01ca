// SPDX-License-Identifier: Apache-2.0
package dev.weir.it.artifacts;

import dev.weir.it.ShellCommand;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/// The release's container image as an OCI runtime bundle. All containers share its root file
/// system, which they mount read-only.
///
/// @param directory holds the bundle and the files of the containers
public record UnpackedImage(Path directory) {

    /// Unpacks the image into an empty directory with `skopeo` and `umoci`. Needs root.
    public static UnpackedImage unpack(Path directory) throws IOException {
        var image = new UnpackedImage(directory);
        var archive = "docker-archive:" + ReleaseFiles.find("weir-image-*.tar");
        var layout = directory.resolve("oci") + ":weir";
        ShellCommand.run("skopeo", "copy", archive, "oci:" + layout);
        ShellCommand.run("umoci", "unpack", "--image", layout, image.bundle().toString());
        return image;
    }

    /// Describes a container. The arguments, if there are any, replace the image's `CMD`.
    public ContainerSpec container(String... arguments) throws IOException {
        return new ContainerSpec(this, List.of(arguments));
    }

    /// Deletes the bundle. JUnit would also delete it, but with a warning for each symbolic link.
    public void delete() {
        ShellCommand.run("rm", "-rf", bundle().toString());
    }

    Path bundle() {
        return directory.resolve("bundle");
    }

    Path root() {
        return bundle().resolve("rootfs");
    }
}
