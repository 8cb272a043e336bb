/** Finds the texts of a page in Chromium that overprint each other or are cut off, in HTML, SVG and canvases. */
import type { Page } from 'playwright-core';

interface Box {
  readonly left: number;
  readonly right: number;
  readonly top: number;
  readonly bottom: number;
}

/** One line of a text. `frames` are the page and the elements around the text that hide what is outside of them. */
interface Line extends Box {
  readonly text: string;
  readonly isLabel: boolean;
  readonly frames: readonly Box[];
}

/** Runs before the scripts of the page. A canvas forgets its texts when it is cleared. */
export const RECORD_CANVAS_TEXTS = `{
  const context = CanvasRenderingContext2D.prototype;
  const { fillText, clearRect } = context;
  context.clearRect = function (...all) { this.canvas.texts = []; clearRect.apply(this, all); };
  context.fillText = function (text, x, y) {
    const size = this.measureText(text);
    const { x: left, y: top } = this.getTransform().transformPoint({ x: x - size.actualBoundingBoxLeft, y: y - size.actualBoundingBoxAscent });
    const [width, height] = [size.actualBoundingBoxLeft + size.actualBoundingBoxRight, size.actualBoundingBoxAscent + size.actualBoundingBoxDescent];
    // A text that is drawn again replaces the one on the same place.
    this.canvas.texts = [...(this.canvas.texts ?? []).filter((one) => one.x !== x || one.y !== y), { text, x, y, left, top, width, height }];
    fillText.call(this, text, x, y);
  };
}`;

const LINES = `(() => {
  const boxOf = ({ left, right, top, bottom }) => ({ left, right, top, bottom });
  const page = { left: 0, right: document.documentElement.clientWidth, top: -1e9, bottom: 1e9 };
  const framesOf = (element) => element === null ? [page] : [
    ...(getComputedStyle(element).overflowX === 'visible' ? [] : [boxOf(element.getBoundingClientRect())]),
    ...framesOf(element.parentElement),
  ];
  const lines = [];
  const walker = document.createTreeWalker(document.getElementById('page'), NodeFilter.SHOW_TEXT);
  while (walker.nextNode()) {
    const { data: text, parentElement: parent } = walker.currentNode;
    if (text.trim() === '' || !parent.checkVisibility()) continue;
    const range = document.createRange();
    range.selectNode(walker.currentNode);
    for (const box of range.getClientRects())
      if (box.width > 0) lines.push({ ...boxOf(box), text, isLabel: parent instanceof SVGElement, frames: framesOf(parent) });
  }
  for (const canvas of document.querySelectorAll('canvas')) {
    const frame = boxOf(canvas.getBoundingClientRect());
    for (const { text, left, top, width, height } of canvas.texts ?? []) {
      const [x, y] = [frame.left + left, frame.top + top];
      lines.push({ left: x, right: x + width, top: y, bottom: y + height, text, isLabel: true, frames: [frame] });
    }
  }
  return lines;
})()`;

/** Labels on one line that are closer than this are read as one word. */
const LABEL_GAP = 4;
/** The box of a line is higher than its letters. */
const LEADING = 3;

const shared = (a: Box, b: Box) => ({
  width: Math.min(a.right, b.right) - Math.max(a.left, b.left),
  height: Math.min(a.bottom, b.bottom) - Math.max(a.top, b.top),
});

function isCutOff(line: Line): boolean {
  return line.frames.some((frame) => {
    const { width, height } = shared(line, frame);
    return width < line.right - line.left - 1 || height < line.bottom - line.top - LEADING;
  });
}

/** One sentence for each fault. A text that is scrolled wholly out of sight is none. */
export async function unreadableTexts(page: Page): Promise<readonly string[]> {
  const all = await page.evaluate<readonly Line[]>(LINES);
  const lines = all.filter((line) => line.frames.slice(0, -1).every((frame) => shared(line, frame).width > 0));
  const collide = (a: Line, b: Line): boolean => {
    const { width, height } = shared(a, b);
    return height > LEADING && width > (a.isLabel && b.isLabel ? -LABEL_GAP : 1);
  };
  return lines.flatMap((line, at) => [
    ...(isCutOff(line) ? [`"${line.text}" is cut off`] : []),
    ...lines.flatMap((other, place) =>
      place > at && collide(line, other) ? `"${line.text}" covers "${other.text}"` : [],
    ),
  ]);
}
