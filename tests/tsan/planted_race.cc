// A race that ThreadSanitizer must report in spite of tsan.supp: one thread writes the bytes that
// another compares.
#include <atomic>
#include <cstring>
#include <string>
#include <thread>

int main() {
  std::string written(64, 'a');
  const std::string other = written;
  std::atomic<bool> has_written = false;  // relaxed, so it orders nothing
  std::thread writer([&] {
    written.back() = 'b';
    has_written.store(true, std::memory_order_relaxed);
  });
  while (!has_written.load(std::memory_order_relaxed)) std::this_thread::yield();
  const int order = std::memcmp(written.data(), other.data(), other.size());
  writer.join();
  return order > 0 ? 0 : 1;
}
