/**
 * Lets User-Mode Linux run on processors with AMX. Version 6.1 restores the floating-point registers of its
 * processes from a buffer of 2,696 bytes. The host accepts only its own, larger size (arch/x86/kernel/fpu/regset.c), so
 * the machine panics with "ptrace set fp regs failed, errno = 14". A preloaded library pads the buffer.
 */
import { readFile, rename } from 'node:fs/promises';
import { join } from 'node:path';
import { execa } from 'execa';
import { COMPILER_PACKAGES, type PackageRequirements } from './host-packages.ts';

/** The padding needs no content, because a process has no AMX state unless it asks the host for it. */
const SOURCE = `#define _GNU_SOURCE
#include <dlfcn.h>
#include <elf.h>
#include <linux/ptrace.h>
#include <string.h>
#include <sys/uio.h>

static long (*real_ptrace)(int, int, void *, void *);
/* Static, because kernel stacks are small. Only one thread calls ptrace. The host ignores bytes beyond its size. */
static char padded[32768];

__attribute__((constructor)) static void find_ptrace(void) { real_ptrace = dlsym(RTLD_NEXT, "ptrace"); }

long ptrace(int request, int pid, void *address, void *data) {
  struct iovec *given = data, whole = {padded, sizeof padded};
  if (request != PTRACE_SETREGSET || (long)address != NT_X86_XSTATE || given->iov_len > sizeof padded)
    return real_ptrace(request, pid, address, data);
  memcpy(padded, given->iov_base, given->iov_len);
  return real_ptrace(request, pid, address, &whole);
}
`;

async function hasAmx(): Promise<boolean> {
  return /\bamx_tile\b/.test(await readFile('/proc/cpuinfo', 'utf8'));
}

export async function listWorkaroundPackages(): Promise<PackageRequirements> {
  return (await hasAmx()) ? COMPILER_PACKAGES : {};
}

/** Compiles the library into the folder if the processor needs it. */
export async function buildWorkaround(folder: string): Promise<void> {
  if (!(await hasAmx())) return;
  const library = getLibraryPath(folder);
  await execa('gcc', ['-O2', '-shared', '-fPIC', '-xc', '-o', `${library}.new`, '-', '-ldl'], { input: SOURCE });
  await rename(`${library}.new`, library);
}

/** Returns the words to put before the command that runs a machine. */
export async function getWorkaroundPrefix(folder: string): Promise<string[]> {
  return (await hasAmx()) ? ['env', `LD_PRELOAD=${getLibraryPath(folder)}`] : [];
}

function getLibraryPath(folder: string): string {
  return join(folder, 'pad-registers.so');
}
