/*
 * lvs-run USER -- PROGRAM [ARGUMENTS]: switches permanently to USER, drops all capabilities and runs PROGRAM. Scripts
 * from the topology (checks, trackers, notifications) therefore get none of the agent's privileges.
 *
 * Needs CAP_SETUID and CAP_SETGID. With CAP_SETPCAP, lvs-run also empties the capability bounding set. Without
 * CAP_SETPCAP, no_new_privs makes the bounding set harmless.
 *
 * Exit codes: 125 if switching to USER fails; 126 or 127 if PROGRAM cannot be run, as in a shell.
 */
#define _GNU_SOURCE
#include <errno.h>
#include <grp.h>
#include <linux/capability.h>
#include <pwd.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "start.h"

static void fail(int status, const char *what, const char *target) {
  dprintf(2, "lvs-run: %s %s: %s\n", what, target, strerror(errno));
  exit(status);
}

/*
 * Empties the capability bounding set. This function must run before the process gives up its privileges. See
 * capabilities(7), "Transformation of capabilities during execve".
 */
static void drop_bounding_set(void) {
  for (unsigned long capability = 0; prctl(PR_CAPBSET_READ, capability, 0, 0, 0) >= 0; capability++)
    if (prctl(PR_CAPBSET_DROP, capability, 0, 0, 0) < 0 && errno != EPERM) fail(125, "cannot drop", "the bounding set");
}

static void clear_capabilities(void) {
  struct __user_cap_header_struct header = {_LINUX_CAPABILITY_VERSION_3, 0};
  struct __user_cap_data_struct none[_LINUX_CAPABILITY_U32S_3];
  memset(none, 0, sizeof none);
  if (prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_CLEAR_ALL, 0, 0, 0) < 0) fail(125, "cannot clear", "ambient capabilities");
  if (syscall(SYS_capset, &header, none) < 0) fail(125, "cannot clear", "capabilities");
  if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) < 0) fail(125, "cannot set", "no_new_privs");
}

static void switch_user(const char *user) {
  errno = 0;
  struct passwd *entry = getpwnam(user);
  if (entry == NULL) {
    if (errno == 0) errno = ENOENT;
    fail(125, "no such user:", user);
  }
  if (entry->pw_uid == 0) {
    errno = EPERM;
    fail(125, "refuses to run a script as", user);
  }
  drop_bounding_set();
  if (initgroups(user, entry->pw_gid) < 0) fail(125, "cannot set the supplementary groups of user", user);
  if (setresgid(entry->pw_gid, entry->pw_gid, entry->pw_gid) < 0) fail(125, "cannot set the primary group of user", user);
  if (setresuid(entry->pw_uid, entry->pw_uid, entry->pw_uid) < 0) fail(125, "cannot switch to user", user);
  clear_capabilities();
  setenv("HOME", entry->pw_dir, 1);
  setenv("USER", user, 1);
  setenv("LOGNAME", user, 1);
}

int main(int argc, char **argv, char **environment) {
  (void)environment;
  if (argc < 4 || strcmp(argv[2], "--") != 0) {
    dprintf(2, "usage: lvs-run USER -- PROGRAM [ARGUMENTS]\n");
    return 125;
  }
  switch_user(argv[1]);
  execvp(argv[3], argv + 3);
  fail(errno == ENOENT ? 127 : 126, "cannot run", argv[3]);
  return 126;
}
