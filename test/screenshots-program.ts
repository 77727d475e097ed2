/**
 * Takes the screenshots of `lvsctl top` for README.md and docs: `node test/screenshots-program.ts TOPOLOGY INVENTORY
 * FOLDER`. Runs `top` against a live cluster in a real terminal and renders the screen cell by cell. Requires tmux,
 * rsvg-convert and DejaVu Sans Mono.
 */
import { resolve } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import headless from '@xterm/headless';
import { execa } from 'execa';
import { Terminal } from './scenarios/terminal.ts';

const SIZE = { columns: 108, rows: 24 };
const CELL = { width: 8, height: 17 };
/** The palette of a typical dark terminal. The eight bright colours use the same values. */
const COLORS = ['#1c1c1c', '#e06c75', '#98c379', '#e5c07b', '#61afef', '#c678dd', '#56b6c2', '#d0d0d0'];
const [BACKGROUND, FOREGROUND, DIM] = ['#1c1c1c', '#d0d0d0', '#8a8a8a'];
const VIEWS = { services: '1', rates: '2', realservers: '3', vrrp: '4' } as const;

const [topology = '', inventory = '', folder = 'docs/images'] = process.argv.slice(2);
const terminal = new Terminal();
try {
  await terminal.open(SIZE);
  await terminal.run(`${resolve(import.meta.dirname, '../bin/lvsctl')} top ${topology} -i ${inventory} --readonly`);
  while (!/ live /.test(await terminal.screen())) await pause(200);
  // Let the sparklines collect some history.
  await pause(25_000);
  for (const [name, key] of Object.entries(VIEWS)) {
    await terminal.press(key);
    await pause(2_000);
    const svg = await renderScreen(await terminal.screenWithColors());
    await execa('rsvg-convert', ['--output', resolve(folder, `top-${name}.png`)], { input: svg });
  }
} finally {
  await terminal.close();
}

async function renderScreen(ansiText: string): Promise<string> {
  const screen = new headless.Terminal({ cols: SIZE.columns, rows: SIZE.rows, allowProposedApi: true });
  await new Promise<void>((done) => screen.write(ansiText.trimEnd().replaceAll('\n', '\r\n'), done));
  const rows = Array.from({ length: SIZE.rows }, (_, row) => renderRow(screen, row)).join('');
  const [width, height] = [SIZE.columns * CELL.width + 16, SIZE.rows * CELL.height + 16];
  return `<svg xmlns="http://www.w3.org/2000/svg" width="${width}" height="${height}" font-family="DejaVu Sans Mono" font-size="13">
<rect width="100%" height="100%" rx="6" fill="${BACKGROUND}"/><g transform="translate(8 8)">${rows}</g></svg>`;
}

function renderRow(screen: headless.Terminal, row: number): string {
  const line = screen.buffer.active.getLine(row);
  return Array.from({ length: SIZE.columns }, (_, column) => {
    const cell = line?.getCell(column);
    return cell === undefined ? '' : renderCell(cell, column * CELL.width, row * CELL.height);
  }).join('');
}

function renderCell(cell: headless.IBufferCell, x: number, y: number): string {
  const text = cell.getChars().replaceAll('&', '&amp;').replaceAll('<', '&lt;');
  const color = getCellColor(cell);
  const style = `${cell.isBold() ? ' font-weight="bold"' : ''}${cell.isUnderline() ? ' text-decoration="underline"' : ''}`;
  const glyph = (fill: string): string =>
    text.trim() === '' ? '' : `<text x="${x}" y="${y + 13}" fill="${fill}"${style}>${text}</text>`;
  if (!cell.isInverse()) return glyph(color);
  return `<rect x="${x}" y="${y}" width="${CELL.width}" height="${CELL.height}" fill="${color}"/>${glyph(BACKGROUND)}`;
}

function getCellColor(cell: headless.IBufferCell): string {
  if (cell.isFgDefault()) return cell.isDim() ? DIM : FOREGROUND;
  return COLORS[cell.getFgColor() % 8] ?? FOREGROUND;
}
