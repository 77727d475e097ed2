/*
 * The entry point for the small C programs. It replaces the compiler's crt1.o, because crt1.o requires the
 * __libc_start_main version of the build host (glibc 2.34 or later on Debian 12). With crt1.o, the programs would not
 * start on older hosts. The dynamic loader initializes libc before _start runs. Link with -nostartfiles.
 */
#include <stdlib.h>

int main(int argc, char **argv, char **environment);

#if defined(__x86_64__)
__asm__(".globl _start\n_start:\n xorl %ebp, %ebp\n movq %rsp, %rdi\n andq $-16, %rsp\n call start_c\n hlt\n");
#elif defined(__aarch64__)
__asm__(".globl _start\n_start:\n mov x29, #0\n mov x30, #0\n mov x0, sp\n bl start_c\n brk #0\n");
#else
#error "only x86_64 and aarch64"
#endif

/*
 * Reads the program's arguments from the initial stack and runs main. The kernel puts these values on the stack, in
 * order: argc, argv, NULL, the environment, NULL.
 */
__attribute__((used)) static void start_c(long *stack) {
  int argc = (int)stack[0];
  char **argv = (char **)(stack + 1);
  exit(main(argc, argv, argv + argc + 1));
}
