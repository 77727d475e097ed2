/*
 * Switches to the user of a command and runs the command. In the sandbox, it also drops the agent's capabilities.
 *
 * Needs CAP_SETUID and CAP_SETGID, and CAP_SETPCAP to reduce the capability bounding set.
 *
 * Exit codes: 125 if switching to the user fails; 126 or 127 if the program cannot be run, as in a shell.
 */
#include <errno.h>
#include <grp.h>
#include <linux/capability.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

typedef struct {
  /* `group` is empty for the primary group of the user. */
  const char *user, *group;
  int is_sandboxed;
  char **argv;
} command;

/*
 * Root keeps the agent's capabilities in the sandbox, as it has in every release. AGENT_CAPABILITIES in agent-units.ts
 * has the same list.
 */
#define ROOT_CAPABILITIES \
  (1UL << CAP_KILL | 1UL << CAP_NET_RAW | 1UL << CAP_NET_ADMIN | 1UL << CAP_NET_BIND_SERVICE | 1UL << CAP_SETUID | \
   1UL << CAP_SETGID | 1UL << CAP_SETPCAP)
/*
 * Other users get no capability, because no_new_privs disables file capabilities. CAP_NET_RAW stays in their bounding
 * set only because execve(2) would otherwise refuse to start a ping program that has this file capability.
 */
#define USER_BOUNDING_SET (1UL << CAP_NET_RAW)

static void fail(int status, const char *what, const char *target) {
  dprintf(2, "lvs-run: %s %s: %s\n", what, target, strerror(errno));
  _exit(status);
}

/*
 * Reduces the capability bounding set. This function must run before the process gives up its privileges. See
 * capabilities(7), "Transformation of capabilities during execve".
 */
static void limit_bounding_set(unsigned long kept) {
  for (unsigned long capability = 0; prctl(PR_CAPBSET_READ, capability, 0, 0, 0) >= 0; capability++)
    if (!(kept >> capability & 1) && prctl(PR_CAPBSET_DROP, capability, 0, 0, 0) < 0 && errno != EPERM)
      fail(125, "cannot drop", "the bounding set");
}

static void limit_capabilities(unsigned long kept) {
  struct __user_cap_header_struct header = {_LINUX_CAPABILITY_VERSION_3, 0};
  struct __user_cap_data_struct sets[_LINUX_CAPABILITY_U32S_3];
  if (syscall(SYS_capget, &header, sets) < 0) fail(125, "cannot read", "capabilities");
  unsigned remaining = sets[0].permitted & kept;
  memset(sets, 0, sizeof sets);
  sets[0].permitted = sets[0].effective = remaining;
  if (prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_CLEAR_ALL, 0, 0, 0) < 0) fail(125, "cannot clear", "ambient capabilities");
  if (syscall(SYS_capset, &header, sets) < 0) fail(125, "cannot clear", "capabilities");
  if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) < 0) fail(125, "cannot set", "no_new_privs");
}

static gid_t find_group(const char *name) {
  errno = 0;
  struct group *entry = getgrnam(name);
  if (entry == NULL) {
    if (errno == 0) errno = ENOENT;
    fail(125, "no such group:", name);
  }
  return entry->gr_gid;
}

static void switch_user(const command *self) {
  const char *user = self->user;
  errno = 0;
  struct passwd *entry = getpwnam(user);
  if (entry == NULL) {
    if (errno == 0) errno = ENOENT;
    fail(125, "no such user:", user);
  }
  uid_t uid = entry->pw_uid;
  /* The agent checks who can modify the program only for the name `root`. */
  if (uid == 0 && strcmp(user, "root") != 0) {
    errno = EPERM;
    fail(125, "refuses to run a script as another name for root:", user);
  }
  setenv("HOME", entry->pw_dir, 0); // `env` in the topology can set it.
  setenv("USER", user, 1);
  setenv("LOGNAME", user, 1);
  gid_t gid = *self->group ? find_group(self->group) : entry->pw_gid;
  if (self->is_sandboxed) limit_bounding_set(uid == 0 ? ROOT_CAPABILITIES : USER_BOUNDING_SET);
  /* A user namespace can forbid setgroups(2). Root then keeps its own groups. */
  if (initgroups(user, gid) < 0 && uid != 0) fail(125, "cannot set the supplementary groups of user", user);
  if (setresgid(gid, gid, gid) < 0) fail(125, "cannot set the primary group of user", user);
  if (setresuid(uid, uid, uid) < 0) fail(125, "cannot switch to user", user);
  if (self->is_sandboxed) limit_capabilities(uid == 0 ? ROOT_CAPABILITIES : 0);
}

/* Never returns. */
static void execute(const command *self) {
  switch_user(self);
  execvp(self->argv[0], self->argv);
  fail(errno == ENOENT ? 127 : 126, "cannot run", self->argv[0]);
}
