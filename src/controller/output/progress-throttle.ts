/** For places where every word is a line of its own: what is new at once, what only counts on not more often than every ten seconds. */

const SPARSE_MS = 10_000;

type Doing = (host: string, what: string) => void;

export function newsOnly(doing: Doing, now: () => number = () => performance.now()): Doing {
  const said = new Map<string, { readonly what: string; readonly atMs: number }>();
  return (host, what) => {
    const last = said.get(host);
    const nowMs = now();
    if (last !== undefined) {
      if (last.what === what) return;
      if (withoutFigures(last.what) === withoutFigures(what) && nowMs - last.atMs < SPARSE_MS) return;
    }
    said.set(host, { what, atMs: nowMs });
    doing(host, what);
  };
}

function withoutFigures(text: string): string {
  return text.replace(/\d+/g, '#');
}
