/** Loaded before a program of Node: makes its clock run CLOCK_SPEED times as fast from CLOCK_START_MS on. Timers keep their pace. */
const speed = Number(process.env.CLOCK_SPEED)
const startMs = Number(process.env.CLOCK_START_MS)
const realNow = Date.now

Date.now = () => startMs + (realNow() - startMs) * speed
