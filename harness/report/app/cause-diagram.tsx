/**
 * Draws the diagram of a cause as SVG. All colours are attributes, so that the same element can be saved as a picture.
 */
import type { PictureMessage } from '../../explain/cause/picture.ts';
import {
  type Arrow,
  BAR_HEIGHT,
  type Bar,
  FAULT_HEIGHT,
  type FaultBar,
  FONT_SIZE,
  faultTextStart,
  isInSight,
  type Layout,
  LINE_HEIGHT,
  MARK_Y,
  rowLabel,
  type Sheet,
  type Sight,
  textStart,
} from './cause-layout.ts';
import type { Tip } from './parts.tsx';
import { measureIn } from './plot-frame.ts';
import type { Palette } from './theme.ts';
import { instant, lengthOf } from './words.ts';

export const FONT_FAMILY = 'system-ui, "DejaVu Sans", sans-serif';

export const sheetOf = (width: number): Sheet => ({
  width,
  measure: measureIn(`${FONT_SIZE}px ${FONT_FAMILY}`),
  measureBold: measureIn(`700 ${FONT_SIZE}px ${FONT_FAMILY}`),
});

interface Drawn {
  readonly layout: Layout;
  readonly colours: Palette;
}

interface RowNamesProps extends Drawn {
  /** The rows that can be clicked. For keys, the cards of the nodes do the same. */
  readonly nodes?: readonly string[];
  onNode?(node: string): void;
}

export function RowNames({ layout, colours, nodes = [], onNode }: RowNamesProps) {
  return (
    <g fill={colours.text} font-family={FONT_FAMILY} font-size={FONT_SIZE} font-weight="700" text-anchor="end">
      {layout.rows.flatMap(({ name, lines, y }) =>
        lines.map((line, at) => (
          <text
            key={`${name} ${at}`}
            {...(nodes.includes(name) && { cursor: 'pointer', fill: colours.link, onClick: () => onNode?.(name) })}
            x={layout.namesWidth - 8}
            y={y + 4.5 + (at - (lines.length - 1) / 2) * LINE_HEIGHT}
          >
            {line}
          </text>
        )),
      )}
    </g>
  );
}

interface DiagramProps extends Drawn {
  /** The current step. Later ones are pale. */
  readonly step: number;
  readonly sight: Sight;
  readonly selected?: PictureMessage | undefined;
  onSelect?(message: PictureMessage): void;
  onHover?(tip: Tip | undefined): void;
}

export function Diagram({ layout, colours, step, sight, selected, onSelect, onHover }: DiagramProps) {
  const { rows, bars, faults, arrows, marks } = layout;
  const labels = layout.labels.filter(({ x, width }) => isInSight(x, width, sight));
  const bottom = (rows.at(-1)?.y ?? 0) + BAR_HEIGHT;
  const opacityAt = (one: number): number => (one <= step ? 1 : 0.13);
  return (
    <g font-family={FONT_FAMILY} font-size={FONT_SIZE}>
      {marks.map(({ step: one, x, isViolation }) => (
        <line
          key={one}
          x1={x}
          x2={x}
          y1={MARK_Y + 12}
          y2={bottom}
          stroke={one === step ? (isViolation ? colours.culprit : colours.muted) : colours.grid}
          stroke-dasharray="2 4"
        />
      ))}
      {faults.map(({ x, y, width }) => (
        <g key={`${x} ${y}`}>
          <rect x={x} y={y} width={width} height={bottom - y} fill={colours.fault} />
          <rect x={x} y={y} width={width} height={FAULT_HEIGHT} fill={colours.faultBar} />
        </g>
      ))}
      {faults.map((fault) => (
        <FaultText key={`${fault.x} ${fault.y}`} fault={fault} colours={colours} sight={sight} />
      ))}
      {rows.map(({ name, y }) => (
        <line key={name} x1={0} x2={layout.width} y1={y} y2={y} stroke={colours.muted} stroke-opacity={0.4} />
      ))}
      {bars.map(({ x, y, width, kind, text }) => (
        <rect
          key={`${x} ${y}`}
          x={x}
          y={y - BAR_HEIGHT / 2}
          width={width}
          height={BAR_HEIGHT}
          rx={4}
          fill={colours[kind]}
        >
          <title>{text}</title>
        </rect>
      ))}
      {arrows.map((arrow) => (
        <g key={keyOf(arrow.message)} opacity={opacityAt(arrow.message.step)}>
          <ArrowLine
            arrow={arrow}
            colours={colours}
            isCurrent={arrow.message.step === step}
            isSelected={arrow.message === selected}
            onSelect={onSelect}
            onHover={onHover}
          />
        </g>
      ))}
      {bars.map((bar) => (
        <StateText key={`${bar.x} ${bar.y}`} bar={bar} colours={colours} sight={sight} />
      ))}
      {labels.map(({ x, y, text, step: one, isWrong }) => (
        <text
          key={`${x} ${y}`}
          x={x}
          y={y}
          fill={isWrong ? colours.dropped : colours.text}
          font-weight={isWrong ? '700' : '400'}
          opacity={opacityAt(one)}
          pointer-events="none"
          {...haloOf(colours.surface)}
        >
          {text}
        </text>
      ))}
      <Marks layout={layout} colours={colours} step={step} sight={sight} />
    </g>
  );
}

/** Keeps a text readable where arrows cross it. */
const haloOf = (colour: string) => ({ stroke: colour, 'stroke-width': 3, 'paint-order': 'stroke' });

const keyOf = ({ from, to, sentNs, label }: PictureMessage): string => `${from} ${to} ${sentNs} ${label}`;

const MARK_RADIUS = 11;

function Marks({ layout: { marks, height }, colours, step, sight }: DiagramProps) {
  const visible = marks.filter(({ x }) => isInSight(x - MARK_RADIUS, 2 * MARK_RADIUS, sight));
  return (
    <>
      {visible.map(({ step: one, x, time, timeWidth, isViolation, brokenY }) => {
        const colour = isViolation ? colours.dropped : colours.muted;
        return (
          <g key={one} text-anchor="middle" opacity={one <= step ? 1 : 0.45}>
            <circle cx={x} cy={MARK_Y} r={MARK_RADIUS} fill={one === step ? colour : colours.surface} stroke={colour} />
            <text x={x} y={MARK_Y + 4.5} font-weight="700" fill={one === step ? colours.surface : colours.text}>
              {one}
            </text>
            {brokenY !== undefined && (
              <circle cx={x} cy={brokenY} r={16} fill="none" stroke={colour} stroke-width={3} />
            )}
            {time !== undefined && isInSight(x - timeWidth / 2, timeWidth, sight) && (
              <text x={x} y={height - 8} fill={colours.muted}>
                {time}
              </text>
            )}
          </g>
        );
      })}
    </>
  );
}

type TextProps = Pick<DiagramProps, 'colours' | 'sight'>;

function FaultText({ fault, colours, sight }: TextProps & { readonly fault: FaultBar }) {
  const x = faultTextStart(fault, sight);
  return x === undefined ? null : (
    <g fill={colours.text} {...haloOf(colours.surface)}>
      {fault.lines.map((line, at) => (
        <text key={at} x={x} y={fault.box.top + 12 + at * LINE_HEIGHT}>
          {line}
        </text>
      ))}
    </g>
  );
}

function StateText({ bar, colours, sight }: TextProps & { readonly bar: Bar }) {
  const { y, kind, text } = bar;
  const x = textStart(bar, sight);
  return x === undefined ? null : (
    <text x={x} y={y + 4.5} fill={kind === 'up' ? colours.text : colours.onBar} {...haloOf(colours[kind])}>
      {text}
    </text>
  );
}

interface ArrowProps {
  readonly arrow: Arrow;
  readonly colours: Palette;
  readonly isCurrent: boolean;
  readonly isSelected: boolean;
  onSelect?: ((message: PictureMessage) => void) | undefined;
  onHover?: ((tip: Tip | undefined) => void) | undefined;
}

function ArrowLine({ arrow, colours, isCurrent, isSelected, onSelect, onHover }: ArrowProps) {
  const { message, start, end, isLost, isWrong } = arrow;
  const colour = isWrong ? colours.dropped : isLost ? colours.muted : colours.link;
  const width = isWrong ? 3.2 : isCurrent ? 2.2 : 1.5;
  const line = { x1: start.x, y1: start.y, x2: end.x, y2: end.y };
  return (
    <>
      <line {...line} stroke={colour} stroke-width={width} stroke-dasharray={isLost ? '4 3' : undefined} />
      {isLost ? <Cross at={end} colour={colours.dropped} /> : <Head arrow={arrow} colour={colour} size={5 + width} />}
      {/* biome-ignore lint/a11y/noStaticElementInteractions: for keys, the buttons below the diagram do the same */}
      <line
        {...line}
        stroke={isSelected ? colours.selected : 'transparent'}
        stroke-opacity={0.22}
        stroke-linecap="round"
        stroke-width={14}
        cursor="pointer"
        onClick={() => onSelect?.(message)}
        onPointerMove={({ clientX, clientY }) => onHover?.({ clientX, clientY, lines: messageLines(message) })}
        onPointerLeave={() => onHover?.(undefined)}
      />
    </>
  );
}

function Head({ arrow: { start, end }, colour, size }: { arrow: Arrow; colour: string; size: number }) {
  const angle = Math.atan2(end.y - start.y, end.x - start.x);
  const corner = (turn: number): string =>
    `${end.x - size * Math.cos(angle + turn)} ${end.y - size * Math.sin(angle + turn)}`;
  return <path d={`M${end.x} ${end.y}L${corner(0.45)}L${corner(-0.45)}z`} fill={colour} />;
}

function Cross({ at: { x, y }, colour }: { at: Arrow['end']; colour: string }) {
  return <path d={`M${x - 4} ${y - 4}l8 8m0 -8l-8 8`} stroke={colour} stroke-width={2.2} fill="none" />;
}

export function messageLines({ from, to, label, content, sentNs, arrivedNs }: PictureMessage): readonly string[] {
  return [
    label ?? 'message',
    ...(content === undefined ? [] : [content]),
    `from ${rowLabel(from)} to ${rowLabel(to)}`,
    `sent at ${instant(sentNs)}`,
    arrivedNs === undefined ? 'was lost' : `arrived after ${lengthOf(sentNs, arrivedNs)}`,
  ];
}
