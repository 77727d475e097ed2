/** Recognises the commands that stop or start keepalived, which is a common way to force a failover. */

const ACTION = '(?:stop|start|restart|kill)';
const CONTROLS_KEEPALIVED = new RegExp(
  [
    String.raw`systemctl(?: +-\S+)* +${ACTION}(?: +[\w.@-]+)*? +keepalived\b`,
    String.raw`(?:service +|init\.d/)keepalived +${ACTION}\b`,
    // Signal 0 only tests whether the process exists.
    String.raw`\b(?:killall|pkill|kill) (?! *-0 )[^;&]*?\bkeepalived\b(?!/\w+\.(?!pid))`,
  ].join('|'),
);

/** Returns only the command, because the rest of the line may hold a password. */
export function findKeepalivedCall(line: string): string | undefined {
  return CONTROLS_KEEPALIVED.exec(line.replace(/(^|\s)#.*/gm, ''))?.[0];
}
