/* Forks, and runs the server of libstore.so in the child. With LINKED, the loader brings the library, and else dlopen. */
#include <dlfcn.h>
#include <sys/wait.h>
#include <unistd.h>

int serve_store(int count, char **words);

int main(int count, char **words) {
  if (fork()) return wait(nullptr) < 0;
#ifdef LINKED
  return serve_store(count, words);
#else
  return ((typeof(&serve_store))dlsym(dlopen("libstore.so", RTLD_NOW), "serve_store"))(count, words);
#endif
}
