import { describe, expect, it } from 'vitest'
import { buildAlertMessages } from '../../../../src/features/power/nut/alert-messages.ts'
import { advanceUpsState } from '../../../../src/features/power/ups/ups-state.ts'
import { en } from '../../../../src/text/en.ts'
import { PowerFailure, shutDown, shuttingDown } from '../ups/power-failure.ts'

const reader = { strings: en, language: 'en', tz: 'UTC', nameOf: () => 'Ana' } as const

/** Each alert in the channel, as it ends up. */
function listAlerts({ history }: PowerFailure) {
  return [...new Map(history.flatMap((state) => Object.entries(buildAlertMessages(state, 'main', reader)))).values()]
}

const onMains = () => new PowerFailure().says('OL')

describe('a UPS that falls silent', () => {
  it('ends the countdown at once after a low battery, and the job gets the last reading', () => {
    const failure = onMains().says('OB LB').reads('stale')
    expect(failure.orders).toEqual(['shutdown'])
    expect(failure.judged).toMatchObject({ presumed: { source: 'battery', isBatteryLow: true } })
  })

  it('neither holds nor shortens any other countdown', () => {
    const failure = onMains().reads('critical', 10).reads('stale', 52)
    expect([failure.stage, failure.reads('stale').stage]).toEqual(['counting', 'shutting-down'])
  })

  it('becomes critical on a full battery, but not for a few lost readings', () => {
    const failure = onMains().says('OB').reads('stale', 18).says('OB')
    expect(failure.outage?.countdown).toBeUndefined()
    expect([failure.reads('stale', 24).stage, failure.reads('stale', 60).stage]).toEqual(['counting', 'shutting-down'])
  })

  it.each(['OL', 'OL LB', 'OB CAL LB'])('shuts nothing down after %s', (status) => {
    const failure = onMains().says('OB LB', 10).says(status).reads('stale', 200)
    expect([failure.orders, failure.judged]).toEqual([[], { state: 'unknown', fault: 'stale' }])
  })

  it('shuts down after a crash of the worker, once upsd has had time to answer', () => {
    const failure = onMains().says('OB LB', 10).restarts(40).reads('stale', 20)
    expect(failure.orders).toEqual([])
    expect(failure.reads('stale').orders).toEqual(['shutdown'])
  })

  it.each([
    ['restarts', 3600],
    ['reboots', 40],
  ] as const)('shuts nothing down when Quorum %s after %i s', (comeBack, seconds) => {
    expect(onMains().says('OB LB', 10)[comeBack](seconds).reads('stale', 200).orders).toEqual([])
    expect(shuttingDown().reads('stale')[comeBack](seconds).judged).not.toHaveProperty('presumed')
  })

  it('does not shut down again what a person has started since', () => {
    const failure = shutDown().reads('stale', 60).hasRecord('started', 'ups').reads('stale', 200)
    expect(failure.orders).toEqual(['shutdown'])
  })

  it('does not overrule Abort, and neither does FSD', () => {
    const failure = onMains().says('OB LB', 10)
    failure.clicksAbort()
    expect(failure.says('FSD OB LB', 10).reads('stale', 100).says('FSD OL', 100).orders).toEqual([])
  })
})

describe('FSD in an outage', () => {
  const forcedDown = () => onMains().says('FSD OB').endsJob('ok', 'down').says('FSD OL', 310)

  it.each(['FSD OB LB', 'FSD OB', 'FSD OL', 'FSD'])('ends the countdown at once as %s', (status) => {
    expect(onMains().reads('critical', 6).says(status).orders).toEqual(['shutdown'])
  })

  it('holds if the mains return, also through a crash of the worker', () => {
    const failure = onMains().says('FSD OB').restarts(40).says('FSD OL', 30)
    expect([failure.stage, failure.judged]).toMatchObject(['shutting-down', { source: 'battery' }])
  })

  it('delays the start until the flag is cleared, or Quorum has restarted', () => {
    expect(forcedDown().stage).toBe('awaits-charge')
    expect(forcedDown().says('OL').stage).toBe('starting')
    expect(forcedDown().restarts(5).says('FSD OL').stage).toBe('starting')
  })

  it('neither blocks the start for ever nor shuts the started cluster down', () => {
    const failure = forcedDown().says('FSD OL', 1800)
    expect(failure.judged).toMatchObject({ source: 'mains' })

    failure.endsJob('ok', 'started').says('FSD OL', 100).says('FSD OB', 4).says('FSD OL', 100)
    expect(failure.orders).toEqual(['shutdown', 'start'])
  })

  it.each(['FSD OB', 'FSD OL'])(
    'is carried out once after %s, also if the nodes are back when the job ends',
    (status) => {
      const failure = onMains().says(status, 64).endsJob('warning', 'down').restarts(200)
      failure.facts.clusterSeenAtMs = failure.facts.nowMs
      expect(failure.says('FSD OL', 100).orders).toEqual(['shutdown'])
    },
  )
})

describe('FSD from the first reading', () => {
  const leftOver = () => onMains().restarts(600).reads('stale').says('FSD OL', 100)

  it('is one warning, also across restarts', () => {
    const failure = leftOver().restarts(5).says('FSD OL', 100)
    expect([failure.outage, failure.orders]).toEqual([undefined, []])
    expect(listAlerts(failure)).toMatchObject([{ state: 'warning', text: expect.stringContaining('restart upsd') }])
  })

  it('leaves a flicker and a real cut to the rule', () => {
    const failure = leftOver().says('FSD OB', 10).says('FSD OL', 10).says('FSD OB LB', 62)
    expect([failure.stage, failure.orders]).toEqual(['counting', []])
    expect(failure.says('FSD OB LB').orders).toEqual(['shutdown'])
  })

  it('is an order once it has been cleared and set again', () => {
    expect(leftOver().says('OL').says('FSD OL').stage).toBe('counting')
  })
})

describe('a new FSD on mains', () => {
  it('counts down in full, also if upsd then ends', () => {
    const failure = onMains().says('FSD OL', 6).reads('stale', 54)
    expect(failure.outage).toMatchObject({ stage: 'counting', isOrderedOnMains: true })
    expect(failure.reads('stale').orders).toEqual(['shutdown'])
  })

  it('is withdrawn with the flag, and is urgent if the mains fail', () => {
    expect(onMains().says('FSD OL', 10).says('OL').stage).toBe('over')
    expect(onMains().says('FSD OL', 10).says('FSD OB').orders).toEqual(['shutdown'])
  })

  it('can be aborted, which says nothing about a later cut', () => {
    const failure = onMains().says('FSD OL', 10)
    expect([failure.clicksAbort(), failure.says('FSD OL', 100).orders]).toEqual(['aborted', []])
    expect(failure.says('FSD OB LB', 64).orders).toEqual(['shutdown'])
  })

  it('has a countdown of its own soon after an aborted outage', () => {
    const failure = onMains().says('OB LB', 50)
    failure.clicksAbort()
    expect(failure.says('OL', 30).says('FSD OL', 60).outage).toMatchObject({ stage: 'counting', failureCount: 1 })
  })
})

describe('a warning', () => {
  it('is one message, however often it comes and goes', () => {
    const failure = onMains().says('OL OVER', 4).says('OL').says('OL OVER', 100)
    expect(listAlerts(failure)).toMatchObject([{ state: 'warning' }])
    expect(buildAlertMessages(failure.state, 'main', reader)).toEqual({})
    expect(listAlerts(failure.says('OL'))).toMatchObject([{ state: 'ok' }])
  })

  it('is not posted for the seconds of a self-test', () => {
    const failure = onMains().says('OL OFF', 24).says('OL CAL', 10).says('OL')
    expect([listAlerts(failure), failure.state]).toEqual([[], { version: 0 }])
    expect(listAlerts(failure.says('OL OFF', 32))).toHaveLength(1)
  })

  it('holds the start only if the output is off', () => {
    const failure = shutDown().says('OL OFF', 310)
    expect([failure.stage, failure.says('OL RB NOVEL').stage]).toEqual(['awaits-charge', 'starting'])
  })
})

describe('a wall clock that is set', () => {
  it.each([-3600, -15, 15, 3600])('by %i s changes the countdown by one poll at most', (seconds) => {
    for (const reading of ['low', 'stale'] as const) {
      const failure = onMains().reads('critical', 30).setsClock(seconds).reads(reading, 32)
      expect([failure.stage, failure.reads(reading, 4).stage]).toEqual(['counting', 'shutting-down'])
    }
  })

  it('moves the deadline once, although two workers notice it', () => {
    const { state, facts, outage } = onMains().reads('critical', 30).setsClock(-3600).reads('critical')
    expect(advanceUpsState(state, { ...facts, nowMs: facts.nowMs + 500 }).outage?.countdown).toEqual(outage?.countdown)
  })
})
