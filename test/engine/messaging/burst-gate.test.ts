import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { BurstGate } from '../../../src/engine/messaging/burst-gate.ts'

/** Counts one event every `intervalMs`, for `forMs`. */
async function sendEvents(
  gate: BurstGate,
  { intervalMs, forMs }: { intervalMs: number; forMs: number },
): Promise<void> {
  for (let elapsedMs = 0; elapsedMs < forMs; elapsedMs += intervalMs) {
    gate.countEvent()
    await vi.advanceTimersByTimeAsync(intervalMs)
  }
}

async function isOpen(gate: BurstGate): Promise<boolean> {
  const onOpen = vi.fn()
  void gate.waitUntilOpen().then(onOpen)
  await vi.advanceTimersByTimeAsync(0)
  return onOpen.mock.calls.length > 0
}

describe('answers during a burst of events', () => {
  beforeEach(() => void vi.useFakeTimers())
  afterEach(() => void vi.useRealTimers())

  it('do not wait at 50 events a second', async () => {
    const gate = new BurstGate()

    for (let i = 0; i < 20; i++) {
      await sendEvents(gate, { intervalMs: 20, forMs: 20 })
      expect(await isOpen(gate)).toBe(true)
    }
  })

  it('wait until the burst is over, and then go on in their order', async () => {
    const gate = new BurstGate()
    const answered: string[] = []

    for (const name of ['first', 'second']) {
      await sendEvents(gate, { intervalMs: 5, forMs: 500 })
      void gate.waitUntilOpen().then(() => answered.push(name))
    }
    await vi.advanceTimersByTimeAsync(0)
    expect(answered).toEqual([])

    await vi.advanceTimersByTimeAsync(100)
    expect(answered).toEqual(['first', 'second'])
  })

  it('wait for at most 1.5 s while the burst goes on, and again in the next burst', async () => {
    const gate = new BurstGate()

    await sendEvents(gate, { intervalMs: 5, forMs: 1450 })
    expect(await isOpen(gate)).toBe(false)
    await sendEvents(gate, { intervalMs: 5, forMs: 50 })
    expect(await isOpen(gate)).toBe(true)
    await sendEvents(gate, { intervalMs: 5, forMs: 3000 })
    expect(await isOpen(gate)).toBe(true)

    await vi.advanceTimersByTimeAsync(100)
    await sendEvents(gate, { intervalMs: 5, forMs: 30 })
    expect(await isOpen(gate)).toBe(false)
  })
})
