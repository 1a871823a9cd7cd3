// Runs a program with four more arguments: a new directory, and three free addresses.

#include "../examples/free_address.hpp"

#include <sys/wait.h>

#include <filesystem>

int main(int, char** argv) {
  auto directory
    = (std::filesystem::temp_directory_path() / "raft-XXXXXX").string();
  if (mkdtemp(directory.data()) == nullptr)
    return EXIT_FAILURE;
  free_address first;
  free_address second;
  free_address third;
  auto child = fork();
  if (child == 0) {
    execl(argv[1], argv[1], directory.c_str(), first.text().c_str(),
          second.text().c_str(), third.text().c_str(), nullptr);
    std::_Exit(EXIT_FAILURE);
  }
  auto status = -1;
  waitpid(child, &status, 0);
  std::filesystem::remove_all(directory);
  return status == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
