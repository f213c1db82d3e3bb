import { describe, expect, it } from 'vitest'
import { advanceUpsState } from '../../../../src/features/power/ups/ups-state.ts'
import { PowerFailure, shutDown, shuttingDown } from './power-failure.ts'

describe('the UPS rule on battery', () => {
  it.each(['mains', 'mainsLow', 'calibration'] as const)('stores nothing while the UPS reads %s', (reading) => {
    expect(new PowerFailure().reads(reading, 120).state).toEqual({ version: 0 })
  })

  it.each(['battery', 'noRuntime'] as const)('only watches while the UPS reads %s', (reading) => {
    const failure = new PowerFailure().reads(reading, 300)
    expect([failure.stage, failure.orders]).toEqual(['watching', []])
  })

  it.each(['critical', 'low'] as const)('counts down in full and orders one shutdown at %s', (reading) => {
    const failure = new PowerFailure().reads(reading, 62)
    expect([failure.stage, failure.orders]).toEqual(['counting', []])

    expect(failure.reads(reading, 300).orders).toEqual(['shutdown'])
  })

  it('does nothing without the rule', () => {
    const failure = new PowerFailure()
    failure.facts.rule = undefined
    failure.reads('low', 300)
    expect([failure.stage, failure.orders]).toEqual(['no-rule', []])
  })

  it('takes one odd reading for no reason, also if two workers get it at once', () => {
    const failure = new PowerFailure().reads('battery').reads('low')
    failure.state = advanceUpsState(failure.state, { ...failure.facts, nowMs: failure.facts.nowMs + 5 })
    expect(failure.reads('battery', 120).outage?.countdown).toBeUndefined()
  })

  it('ends the countdown when the mains return', () => {
    const failure = new PowerFailure().reads('critical', 60).reads('mains', 400)
    expect([failure.lastStage, failure.orders, failure.state]).toEqual(['over', [], { version: 0 }])
  })

  it('is not put off by mains that flap', () => {
    const failure = new PowerFailure()
    for (let flap = 0; flap < 9; flap++) failure.reads('critical', 10).reads('mains', 4)
    expect([failure.orders, failure.outage?.failureCount]).toEqual([['shutdown'], 9])
  })

  it('orders nothing during the shutdown of a person, and takes over if that fails', () => {
    const failure = new PowerFailure()
    failure.facts.runningJob = 'shutdown'
    expect([failure.reads('low', 120).stage, failure.orders]).toEqual(['person-shuts-down', []])

    failure.facts.runningJob = undefined
    expect(failure.hasRecord('stopping', 'person').reads('low', 64).orders).toEqual(['shutdown'])
  })

  it('orders nothing for a cluster that is down', () => {
    const failure = new PowerFailure().hasRecord('down', 'person').reads('low', 300)
    expect([failure.stage, failure.orders]).toEqual(['down', []])
  })

  it('protects a cluster that was switched on by hand after a shutdown', () => {
    const failure = new PowerFailure().hasRecord('down', 'person').pauses(86_400)
    failure.facts.clusterSeenAtMs = failure.facts.nowMs
    expect(failure.reads('critical', 64).orders).toEqual(['shutdown'])
  })

  it('repeats a failed shutdown twice without a countdown, and then says so', () => {
    const failure = shuttingDown()
    for (let tries = 0; tries < 5; tries++) failure.endsJob('failed', 'stopping').reads('battery', 14)

    expect([failure.stage, failure.orders.length]).toEqual(['shutdown-failed', 3])
    expect(failure.outage?.notices).toHaveProperty('shutdown-failed')
  })

  it('repeats a shutdown that has failed at the nodes', () => {
    expect(shuttingDown().endsJob('failed', 'down').reads('critical', 14).orders).toEqual(['shutdown', 'shutdown'])
  })

  it('continues at once a shutdown that ended because the mains were back', () => {
    const failure = shuttingDown().reads('mains').endsJob('warning', 'stopping').reads('mains', 30)
    expect(failure.reads('critical', 4).orders).toEqual(['shutdown', 'shutdown'])
  })
})

describe('a countdown that is found after a restart', () => {
  const restarted = () => new PowerFailure().reads('critical', 50).pauses(3600)

  it.each(['mains', 'battery', 'stale'] as const)('shuts nothing down if the UPS reads %s', (reading) => {
    expect(restarted().reads(reading, 400).orders).toEqual([])
  })

  it('begins again in full', () => {
    const failure = restarted().reads('critical', 62)
    expect([failure.stage, failure.orders]).toEqual(['counting', []])
  })

  it.each(['nearlyEmpty', 'low'] as const)('is skipped after two readings of %s', (reading) => {
    const failure = restarted().reads(reading)
    expect(failure.orders).toEqual([])
    expect(failure.reads(reading).orders).toEqual(['shutdown'])
  })

  it('begins again if the clock was set back', () => {
    const failure = new PowerFailure().reads('critical', 50).restarts(0).setsClock(-3600).reads('critical', 64)
    expect(failure.orders).toEqual(['shutdown'])
  })

  it('drops an order that was stored and never queued', () => {
    const failure = shuttingDown().pauses(3600)
    failure.facts.job = undefined
    expect([failure.reads('mains').outage?.order?.end?.state, failure.stage]).toEqual(['failed', 'mains-back'])
  })
})

describe('Abort', () => {
  it('holds against flapping and a restart, but not for the next outage', () => {
    const failure = new PowerFailure().reads('critical', 10)
    expect([failure.clicksAbort(), failure.clicksAbort()]).toEqual(['aborted', 'aborted-before'])

    failure.reads('low', 100).reads('mains', 100).pauses(3600).reads('low', 100)
    expect([failure.stage, failure.orders]).toEqual(['aborted', []])

    expect(failure.reads('mains', 310).reads('critical', 64).orders).toEqual(['shutdown'])
  })

  it('is too late once the shutdown is ordered', () => {
    expect([shuttingDown().clicksAbort(), shutDown().clicksAbort()]).toEqual(['too-late', 'too-late'])
  })

  it('does nothing on the card of an earlier outage', () => {
    expect(new PowerFailure().reads('critical', 10).clicksAbort(1)).toBe('over')
  })

  it('is what cancelling the job amounts to', () => {
    const failure = shuttingDown().endsJob('cancelled', 'stopping').reads('low', 300)
    expect([failure.stage, failure.outage?.abortedBy, failure.orders]).toEqual(['aborted', 'web:ana', ['shutdown']])
  })
})

describe('the UPS rule when the mains are back', () => {
  it('starts the cluster once, after they have been there without a break', () => {
    const failure = shutDown().reads('mains', 290).reads('battery').reads('mains', 300)
    expect([failure.stage, failure.orders]).toEqual(['awaits-stable', ['shutdown']])

    failure.reads('mains', 100).endsJob('ok', 'started').reads('mains', 400)
    expect([failure.lastStage, failure.orders]).toEqual(['started', ['shutdown', 'start']])
  })

  it.each([
    ['Quorum was off', (failure: PowerFailure) => failure.pauses(36_000)],
    ['the UPS was silent', (failure: PowerFailure) => failure.reads('stale', 400)],
  ])('does not count the time in which %s', (_, interrupt) => {
    const failure = interrupt(shutDown().reads('mains', 200)).reads('mains', 300)
    expect(failure.orders).toEqual(['shutdown'])
    expect(failure.reads('mains').orders).toEqual(['shutdown', 'start'])
  })

  it('waits for the shutdown to end, and starts what half of it has stopped', () => {
    const failure = shuttingDown().reads('mains', 400)
    expect([failure.stage, failure.orders]).toEqual(['awaits-job', ['shutdown']])
    expect(failure.endsJob('warning', 'stopping').reads('mains').orders).toEqual(['shutdown', 'start'])
  })

  it('waits for the battery, but for a worn one only half an hour', () => {
    const failure = shutDown().reads('mainsNearlyEmpty', 2000)
    expect([failure.stage, failure.orders]).toEqual(['awaits-charge', ['shutdown']])
    expect(failure.reads('mainsNearlyEmpty', 110).orders).toEqual(['shutdown', 'start'])
  })

  it('never starts on a low battery', () => {
    expect(shutDown().reads('mainsLow', 2400).orders).toEqual(['shutdown'])
  })

  it('never starts after the shutdown of a person', () => {
    const failure = shutDown().hasRecord('down', 'person').reads('mains', 400)
    expect([failure.lastStage, failure.orders]).toEqual(['left-to-person', ['shutdown']])
  })

  it('does not take up, after a flicker, a start that was given up long ago', () => {
    expect(new PowerFailure().hasRecord('starting', 'ups').reads('battery').reads('mains', 400).orders).toEqual([])
  })

  it('leaves the start to a person who has begun it', () => {
    const failure = shutDown()
    failure.facts.runningJob = 'start'
    failure.reads('mains', 400).hasRecord('started', 'ups')
    failure.facts.runningJob = undefined
    expect([failure.reads('mains', 10).lastStage, failure.orders]).toEqual(['over', ['shutdown']])
  })

  it.each([
    ['failed', 'start-failed', 2],
    ['warning', 'start-incomplete', 1],
    ['cancelled', 'start-incomplete', 1],
  ] as const)('gives up a start that ends as %s', (state, stage, count) => {
    const failure = shutDown().reads('mains', 302)
    for (let tries = 0; tries < 4; tries++) failure.endsJob(state, 'starting').reads('mains', 70)
    expect([failure.lastStage, failure.orders.length - 1]).toEqual([stage, count])
  })

  it('shuts down again, after a new countdown, if the power fails during the start', () => {
    const failure = shutDown().reads('mains', 302).endsJob('failed', 'starting').reads('critical', 30)
    expect(failure.stage).toBe('counting')
    expect(failure.reads('critical', 40).orders).toEqual(['shutdown', 'start', 'shutdown'])
  })

  it('finishes a start that a flicker has interrupted', () => {
    const failure = shutDown().reads('mains', 302).reads('battery').endsJob('failed', 'starting')
    expect(failure.reads('mains', 310).orders).toEqual(['shutdown', 'start', 'start'])
  })
})
