/**
 * Saves the diagram of a cause as SVG or PNG. The picture has a background, the title, the steps and the command that
 * replays the run, so that it can be shared without the report.
 */
import { render } from 'preact';
import type { ReportedCause } from '../html/data.ts';
import { stepTime } from '../step-text.ts';
import { Diagram, FONT_FAMILY, RowNames, sheetOf } from './cause-diagram.tsx';
import { type Layout, layoutOf } from './cause-layout.ts';
import { headingsOf } from './cause-words.ts';
import { measureIn } from './plot-frame.ts';
import { entriesFor, SIGN_SIZE, Sign, signsOf } from './state-legend.tsx';
import { wrapped } from './text-fit.ts';
import { type Palette, palette } from './theme.ts';

interface SharedPicture {
  readonly cause: ReportedCause;
  readonly replay: string;
  /** The name of the file, without its ending. */
  readonly name: string;
}

/** The number of pixels of a PNG for each unit, so that it is sharp on all screens. */
const SCALE = 2;

export async function savePicture(shared: SharedPicture, format: 'png' | 'svg'): Promise<void> {
  const holder = document.createElement('div');
  render(<Poster {...shared} colours={palette()} />, holder);
  const svg = holder.querySelector('svg');
  if (svg === null) return;
  const text = new XMLSerializer().serializeToString(svg);
  const size = { width: Number(svg.getAttribute('width')), height: Number(svg.getAttribute('height')) };
  const file = format === 'svg' ? new Blob([text], { type: 'image/svg+xml' }) : await pngOf(text, size);
  download(file, `${shared.name}.${format}`);
}

async function pngOf(svg: string, { width, height }: { width: number; height: number }): Promise<Blob> {
  const image = new Image(width, height);
  // The security policy of the report allows images only as data.
  image.src = `data:image/svg+xml;charset=utf-8,${encodeURIComponent(svg)}`;
  await image.decode();
  const canvas = document.createElement('canvas');
  [canvas.width, canvas.height] = [width * SCALE, height * SCALE];
  canvas.getContext('2d')?.drawImage(image, 0, 0, canvas.width, canvas.height);
  return new Promise((resolve, reject) => {
    canvas.toBlob((blob) => (blob === null ? reject(new Error('the browser cannot write a PNG')) : resolve(blob)));
  });
}

function download(file: Blob, name: string): void {
  const link = document.createElement('a');
  link.href = URL.createObjectURL(file);
  link.download = name;
  link.click();
  URL.revokeObjectURL(link.href);
}

const WIDTH = 1_160;
const MARGIN = 28;
const LINE_HEIGHT = 21;
const LEGEND_SIZE = 12;
const MONOSPACE = "ui-monospace, 'DejaVu Sans Mono', monospace";

const linesOf = (text: string, font = `14px ${FONT_FAMILY}`): readonly string[] =>
  wrapped(text, WIDTH - 3 * MARGIN, measureIn(font));

/** The picture as it is shared. */
function Poster({ cause, replay, colours }: SharedPicture & { readonly colours: Palette }) {
  const { kind, title, symptom } = headingsOf(cause);
  const layout = layoutOf(cause, sheetOf(WIDTH - 2 * MARGIN));
  const width = Math.ceil(layout.width) + 2 * MARGIN + layout.namesWidth;
  const titles = linesOf(`${kind}: ${title}`, `700 21px ${FONT_FAMILY}`);
  const subtitles = [symptom, cause.rule && `Rule of the planted bug: ${cause.rule}`].flatMap((text) =>
    text === undefined ? [] : linesOf(text),
  );
  const diagramY = MARGIN + titles.length * 28 + subtitles.length * LINE_HEIGHT + 14;
  const steps = cause.steps.flatMap((step, at) => {
    const lines = linesOf(`${step.text} (${stepTime(step)} s)`);
    return lines.map((line, index) => ({ line, number: index === 0 ? String(at + 1) : '' }));
  });
  const stepsY = diagramY + layout.height + 52;
  const replays = linesOf(replay, `12.5px ${MONOSPACE}`);
  const replayY = stepsY + steps.length * LINE_HEIGHT + 14;
  const height = replayY + replays.length * 18 + MARGIN - 10;
  return (
    <svg xmlns="http://www.w3.org/2000/svg" width={width} height={height} font-family={FONT_FAMILY} font-size={14}>
      <title>{cause.cause}</title>
      <rect width={width} height={height} fill={colours.surface} />
      <g fill={colours.text} font-size={21} font-weight="700">
        <Lines texts={titles} y={MARGIN + 14} pitch={28} />
      </g>
      <g fill={colours.muted}>
        <Lines texts={subtitles} y={MARGIN + titles.length * 28 + 8} pitch={LINE_HEIGHT} />
      </g>
      <g transform={`translate(${MARGIN} ${diagramY})`}>
        <RowNames layout={layout} colours={colours} />
        <g transform={`translate(${layout.namesWidth} 0)`}>
          <Diagram
            layout={layout}
            colours={colours}
            step={cause.steps.length}
            sight={{ left: 0, right: layout.width }}
          />
        </g>
      </g>
      <Legend layout={layout} colours={colours} y={diagramY + layout.height + 6} />
      {steps.map(({ line, number }, at) => (
        <g key={`${number} ${line}`} fill={colours.text}>
          <text x={MARGIN} y={stepsY + at * LINE_HEIGHT} font-weight="700">
            {number}
          </text>
          <text x={MARGIN + 22} y={stepsY + at * LINE_HEIGHT}>
            {line}
          </text>
        </g>
      ))}
      <g fill={colours.muted} font-family={MONOSPACE} font-size={12.5}>
        <Lines texts={replays} y={replayY} pitch={18} />
      </g>
    </svg>
  );
}

function Lines({ texts, y, pitch }: { readonly texts: readonly string[]; readonly y: number; readonly pitch: number }) {
  return (
    <>
      {texts.map((text, at) => (
        <text key={text} x={MARGIN} y={y + at * pitch}>
          {text}
        </text>
      ))}
    </>
  );
}

function Legend({ layout, colours, y }: { readonly layout: Layout; readonly colours: Palette; readonly y: number }) {
  const measure = measureIn(`${LEGEND_SIZE}px ${FONT_FAMILY}`);
  let end = MARGIN;
  return (
    <g font-size={LEGEND_SIZE} fill={colours.muted}>
      {entriesFor(signsOf(layout)).map(([sign, name]) => {
        const x = end;
        end += SIGN_SIZE + measure(name) + 20;
        return (
          <g key={sign} transform={`translate(${x} ${y})`}>
            <Sign sign={sign} colours={colours} />
            <text x={SIGN_SIZE + 5} y={11.5}>
              {name}
            </text>
          </g>
        );
      })}
    </g>
  );
}
