import { useEffect, useRef } from 'preact/hooks'
import Plot from 'uplot'
import { clockText, numberText } from '../words.ts'

const heightPx = 130
const axisWidthPx = 44
const axisHeightPx = 26

interface Props {
  /** Block heights, or seconds since 1970 if {@link isTime}. */
  readonly x: readonly number[]
  readonly y: readonly number[]
  readonly isTime?: boolean
  /** Names of the values that are shown below the pointer. */
  readonly names: readonly [x: string, y: string]
  /** Describes the line to readers who cannot see it. */
  readonly label: string
}

export function LineChart({ x, y, isTime = false, names: [xName, yName], label }: Props) {
  const frame = useRef<HTMLDivElement>(null)
  const plot = useRef<Plot>(null)
  useEffect(() => {
    const element = frame.current as HTMLDivElement
    const size = () => ({ width: element.clientWidth, height: heightPx })
    // Read for every drawing, because the colours follow the system between light and dark.
    const color = (name: string) => () => {
      element.style.color = `var(${name})`
      return getComputedStyle(element).color
    }
    const grid = { stroke: color('--line'), width: 1 }
    const axis = { stroke: color('--faint'), font: '12px system-ui', grid, ticks: { show: false } }
    const xText = isTime ? clockText : numberText
    const created = new Plot(
      {
        ...size(),
        scales: { x: { time: isTime }, y: { range: (_plot, _lowest, highest) => [0, 1.15 * Math.max(1, highest)] } },
        axes: [
          { ...axis, size: axisHeightPx, space: 80, grid: { show: false }, values: (_plot, marks) => marks.map(xText) },
          { ...axis, size: axisWidthPx, space: 35 },
        ],
        series: [
          { label: xName, value: (_plot, value: number | null) => (value === null ? '' : xText(value)) },
          { label: yName, stroke: color('--link'), width: 1.5, points: { show: false } },
        ],
        cursor: { y: false, drag: { x: false } },
      },
      [[], []],
      element,
    )
    plot.current = created
    const resizing = new ResizeObserver(() => created.setSize(size()))
    resizing.observe(element)
    return () => {
      resizing.disconnect()
      created.destroy()
    }
  }, [isTime, xName, yName])
  useEffect(() => plot.current?.setData([[...x], [...y]]), [x, y])
  return <div ref={frame} class="chart" role="img" aria-label={label} />
}
