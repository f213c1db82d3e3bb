/** Helpers with which the tooling scripts run child processes and pass signals such as Ctrl-C on to them. */
import { spawn } from 'node:child_process'
import { constants } from 'node:os'
import { fileURLToPath } from 'node:url'

/** The project's root folder, which is the working directory of every child process. */
export const root = fileURLToPath(new URL('../..', import.meta.url))

/** The signal that interrupted a step, if any. */
let stoppedBy

/**
 * Runs a preparation step such as `npm ci`, and resolves with `{ ok, output }`. The output is the last 20,000
 * characters of stdout and stderr, or empty with `show`, which prints it instead.
 *
 * If we receive a stop signal in the meantime, we forward it and exit as soon as the child has finished.
 */
export function step(file, args, { show = false } = {}) {
  return new Promise((resolve, reject) => {
    const outputMode = show ? 'inherit' : 'pipe'
    const child = spawn(file, args, { cwd: root, stdio: ['ignore', outputMode, outputMode] })
    let output = ''
    for (const stream of [child.stdout, child.stderr]) {
      stream?.on('data', (chunk) => {
        output = (output + chunk).slice(-20_000)
      })
    }
    const removeListeners = onSignals((signal) => {
      stoppedBy = signal
      child.kill(signal)
    })
    child.on('error', reject)
    child.on('close', (code) => {
      removeListeners()
      // By convention, a process that was stopped by a signal exits with 128 plus the signal's number.
      if (stoppedBy) process.exit(128 + constants.signals[stoppedBy])
      resolve({ ok: code === 0, output: output.trim() })
    })
  })
}

function onSignals(listener) {
  const signals = ['SIGINT', 'SIGTERM', 'SIGHUP']
  for (const signal of signals) process.on(signal, listener)
  return () => {
    for (const signal of signals) process.off(signal, listener)
  }
}

/**
 * Runs the main command with Node, and resolves with its exit code. Any processes that it leaves behind are killed.
 *
 * The command gets its own process group, so that Ctrl-C in a terminal reaches it only once, through us. A third stop
 * signal kills the whole group.
 */
export function handOver(args, env) {
  const child = spawn(process.execPath, args, { cwd: root, stdio: 'inherit', detached: true, env })
  const isNewPress = newPresses()
  let presses = 0
  onSignals((signal) => {
    if (!isNewPress(signal)) return
    presses += 1
    if (presses > 2) return sendSignal(-child.pid, 'SIGKILL')
    // A negative PID addresses the group. SIGINT goes to the whole group, as from a terminal, and SIGHUP becomes
    // SIGTERM.
    sendSignal(signal === 'SIGINT' ? -child.pid : child.pid, signal === 'SIGHUP' ? 'SIGTERM' : signal)
  })
  return new Promise((resolve, reject) => {
    child.on('error', reject)
    child.on('exit', (code, signal) => {
      sendSignal(-child.pid, 'SIGKILL')
      resolve(code ?? 128 + constants.signals[signal])
    })
  })
}

/**
 * Returns a function that tells whether a signal is new, or a duplicate of one in the last 400 ms. One press of Ctrl-C
 * arrives twice, because the terminal signals both npm and this process, and npm then forwards its signal.
 */
export function newPresses(now = Date.now) {
  const seenAt = new Map()
  return (signal) => {
    const lastSeenAt = seenAt.get(signal) ?? Number.NEGATIVE_INFINITY
    seenAt.set(signal, now())
    return now() - lastSeenAt > 400
  }
}

function sendSignal(pid, signal) {
  try {
    process.kill(pid, signal)
  } catch {
    // The process has already exited.
  }
}

export const lastLines = (text, count) => text.trim().split('\n').slice(-count).join('\n')
