/** The look of the axes and the automatic width, for all plots of the report and of the store's page. */
import type uPlot from 'uplot';
import type { Measure } from './text-fit.ts';
import type { Palette } from './theme.ts';

export const FONT = '12px system-ui, sans-serif';
const AXIS_WIDTH = 70;
export const NARROW_AXIS_WIDTH = 62;
const NARROW = 600;
const MIN_WIDTH = 200;

/** Measures texts in a CSS font, because fonts of different systems differ by a fifth in width. */
export function measureIn(font: string): Measure {
  const context = document.createElement('canvas').getContext('2d');
  if (context === null) throw new Error('the browser cannot measure text');
  context.font = font;
  return (text) => context.measureText(text).width;
}

export const widthOf = (element: HTMLElement): number => Math.max(MIN_WIDTH, element.clientWidth);

/** All plots have equally wide y axes, so that plots below each other are aligned. */
export function axisLook(
  { muted, grid }: Palette,
  width: number,
): { readonly x: Partial<uPlot.Axis>; readonly y: Partial<uPlot.Axis> } {
  const both = {
    stroke: muted,
    font: FONT,
    grid: { stroke: grid, width: 1 },
    ticks: { stroke: grid, width: 1, size: 4 },
  };
  return {
    x: { ...both, size: 30, space: 90 },
    y: { ...both, size: width < NARROW ? NARROW_AXIS_WIDTH : AXIS_WIDTH },
  };
}

/** Keeps the plot as wide as its element. Returns a function that stops this. */
export function keepWidth(u: uPlot, element: HTMLElement, height: number): () => void {
  const resized = new ResizeObserver(() => {
    const width = widthOf(element);
    if (Math.abs(width - u.width) >= 1) u.setSize({ width, height });
  });
  resized.observe(element);
  return () => resized.disconnect();
}
