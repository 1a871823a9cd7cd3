import os
import re

from conan import ConanFile
from conan.tools.build import check_min_cppstd
from conan.tools.cmake import CMake, CMakeDeps, CMakeToolchain, cmake_layout
from conan.tools.files import copy, load, rmdir
from conan.tools.gnu import PkgConfigDeps

required_conan_version = ">=2.8"


class CafRaft(ConanFile):
    """The library and its simulation, from the sources around this recipe."""

    name = "caf-raft"
    description = "Raft consensus as CAF actors"
    license = "BSD-3-Clause"
    package_type = "library"
    settings = "os", "arch", "compiler", "build_type"
    options = {"shared": [True, False]}
    default_options = {"shared": False}

    @property
    def project(self) -> str:
        return os.path.join(self.recipe_folder, "..", "..")

    def set_version(self) -> None:
        text = load(self, os.path.join(self.project, "CMakeLists.txt"))
        self.version = re.search(r"project\(caf_raft VERSION ([0-9.]+)", text)[1]

    def export_sources(self) -> None:
        for pattern in "CMakeLists.txt", "LICENSE", "cmake/*", "libcaf_raft/*", "schemas/*":
            copy(self, pattern, self.project, self.export_sources_folder)

    def requirements(self) -> None:
        # Our headers include theirs.
        self.requires("caf/[>=1.1 <2]", transitive_headers=True)
        self.requires("capnproto/[>=1.0 <2]", transitive_headers=True)
        self.requires("fmt/[>=9 <12]")
        self.requires("isa-l/[>=2.30 <3]")
        self.requires("lmdb/[>=0.9.29 <1]")
        self.requires("openssl/[>=3 <4]")

    def build_requirements(self) -> None:
        self.tool_requires("capnproto/<host_version>")
        self.tool_requires("pkgconf/[>=2.1 <3]")

    def validate(self) -> None:
        check_min_cppstd(self, 20)

    def layout(self) -> None:
        cmake_layout(self)

    def generate(self) -> None:
        toolchain = CMakeToolchain(self)
        for part in "ADMIN", "APPS", "EXAMPLES", "TESTS", "BENCH":
            toolchain.cache_variables[f"CAF_RAFT_{part}"] = False
        toolchain.generate()
        CMakeDeps(self).generate()
        packages = PkgConfigDeps(self)
        packages.set_property("isa-l", "pkg_config_name", "libisal")
        packages.generate()

    def build(self) -> None:
        cmake = CMake(self)
        cmake.configure()
        cmake.build()

    def package(self) -> None:
        CMake(self).install()
        copy(self, "LICENSE", self.source_folder, os.path.join(self.package_folder, "licenses"))
        # Conan makes these from package_info.
        rmdir(self, os.path.join(self.package_folder, "lib", "cmake"))
        rmdir(self, os.path.join(self.package_folder, "lib", "pkgconfig"))

    def package_info(self) -> None:
        self.cpp_info.set_property("cmake_file_name", "caf_raft")
        library = self.cpp_info.components["caf_raft"]
        library.set_property("cmake_target_name", "caf_raft::caf_raft")
        library.set_property("pkg_config_name", "caf_raft")
        library.libs = ["caf_raft"]
        library.system_libs = ["pthread"]
        library.requires = [
            "caf::caf_core", "caf::caf_io", "capnproto::capnp", "fmt::fmt", "isa-l::isa-l",
            "lmdb::lmdb", "openssl::ssl",
        ]
        simulation = self.cpp_info.components["caf_raft_test"]
        simulation.set_property("cmake_target_name", "caf_raft::caf_raft_test")
        simulation.libs = ["caf_raft_test"]
        simulation.requires = ["caf_raft"]
