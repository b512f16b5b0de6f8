import { useEffect, useRef } from 'preact/hooks'
import Plot from 'uplot'
import { plotColor } from '../parts/line-chart.tsx'
import { numberText } from '../words.ts'

const heightPx = 140
const axisWidthPx = 62
const colors = ['--link', '--good', '--warn', '--violet', '--teal', '--faint']
const dayMs = 86_400_000
/** Labels show minutes, so a shorter step would repeat them. */
const timeStepsMs = [1, 2, 5, 10, 15, 30, 60, 120, 180, 360, 720, 1_440, 2_880, 5_760, 10_080].map(
  (minutes) => minutes * 60_000,
)
/** All figures are whole numbers. */
const valueSteps = Array.from({ length: 12 }, (_, power) => [1, 2, 5].map((digit) => digit * 10 ** power)).flat()

/** What is drawn behind the lines of every chart, so that they can be compared. */
export interface Backdrop {
  readonly fromMs: number
  readonly toMs: number
  readonly releases: readonly { readonly number: number; readonly atMs: number }[]
  readonly problems: readonly { readonly fromMs: number; readonly toMs: number }[]
}

interface Props {
  readonly timesMs: readonly number[]
  readonly lines: readonly { readonly name: string; readonly values: readonly (number | null)[] }[]
  readonly backdrop: Backdrop
  /** Whether the axis begins at zero. */
  readonly isFromZero: boolean
  /** Describes the lines to readers who cannot see them. */
  readonly label: string
}

const timeText = (atMs: number, hasDay: boolean) =>
  new Date(atMs).toLocaleString('en-GB', { weekday: hasDay ? 'short' : undefined, hour: '2-digit', minute: '2-digit' })

const valueText = (value: number | null | undefined) => (value == null ? 'no value' : numberText(value))

/** Figures over time, with a line for each release and a red band for each problem. */
export function TimeChart({ timesMs, lines, backdrop, isFromZero, label }: Props) {
  const frame = useRef<HTMLDivElement>(null)
  const color = plotColor(frame)
  useEffect(() => {
    const element = frame.current as HTMLDivElement
    const size = () => ({ width: element.clientWidth, height: heightPx })
    const { fromMs, toMs } = backdrop
    const hasDay = toMs - fromMs > dayMs
    const axis = { stroke: color('--faint'), font: '12px system-ui', ticks: { show: false } }
    // Without a pointer, the legend shows the last measurement. A node that was silent then has no value.
    const latest = timesMs.findLastIndex((_, index) => lines.some(({ values }) => values[index] !== null))
    const points = { show: timesMs.length < 3 }
    const plot = new Plot(
      {
        ...size(),
        ms: 1,
        scales: {
          x: { range: [fromMs, toMs] },
          y: {
            range: (_plot, least, most) => [
              isFromZero ? 0 : least,
              most + Math.max(1, 0.2 * (most - (isFromZero ? 0 : least))),
            ],
          },
        },
        axes: [
          {
            ...axis,
            size: 26,
            space: 90,
            incrs: timeStepsMs,
            grid: { show: false },
            values: (_plot, marks) => marks.map((at) => timeText(at, hasDay)),
          },
          { ...axis, size: axisWidthPx, space: 35, incrs: valueSteps, grid: { stroke: color('--line'), width: 1 } },
        ],
        series: [
          { label: 'Time', value: (_plot, atMs: number | null) => (atMs === null ? 'latest' : timeText(atMs, hasDay)) },
          ...lines.map(
            ({ name, values }, index): Plot.Series => ({
              label: name,
              value: (_plot, value, _series, pointed) => valueText(pointed === null ? values[latest] : value),
              stroke: color(colors[index % colors.length] ?? ''),
              width: 1.5,
              points,
            }),
          ),
        ],
        cursor: { y: false, drag: { x: false }, sync: { key: 'events' } },
        hooks: { drawAxes: [(drawn) => drawBackdrop(drawn, backdrop, color)] },
      },
      [[...timesMs], ...lines.map(({ values }) => [...values])],
      element,
    )
    const resizing = new ResizeObserver(() => plot.setSize(size()))
    resizing.observe(element)
    return () => {
      resizing.disconnect()
      plot.destroy()
    }
  }, [timesMs, backdrop])
  return <div ref={frame} class="chart over-time" role="img" aria-label={label} />
}

function drawBackdrop(plot: Plot, { releases, problems }: Backdrop, color: (name: string) => () => string): void {
  const { ctx: canvas, bbox } = plot
  const { top, height, left, width } = bbox
  const xOf = (atMs: number) => Math.min(left + width, Math.max(left, plot.valToPos(atMs, 'x', true)))
  canvas.save()
  canvas.fillStyle = color('--bad')()
  canvas.globalAlpha = 0.15
  for (const { fromMs, toMs } of problems)
    canvas.fillRect(xOf(fromMs), top, Math.max(2, xOf(toMs) - xOf(fromMs)), height)
  canvas.globalAlpha = 1
  canvas.fillStyle = color('--faint')()
  canvas.font = `${11 * devicePixelRatio}px system-ui`
  canvas.textAlign = 'center'
  canvas.textBaseline = 'bottom'
  for (const { number, atMs } of releases) {
    canvas.fillRect(xOf(atMs), top, devicePixelRatio, height)
    canvas.fillText(String(number), xOf(atMs), top)
  }
  canvas.restore()
}
