/** Simulates a student who works through the built-in course in the chat, for end-to-end tests. */
import { setTimeout as sleep } from 'node:timers/promises'
import { expect } from 'vitest'
import type { ListedMessage } from '../../../src/core/message.ts'
import { until } from '../../until.ts'
import type { CourseBot } from './classroom/course-bot.ts'

/** The delay before checking again while the cluster hasn't reached the goal yet, such as during a failover. */
const checkAgainMs = 500

export const commandsIn = (text = '') => [...text.matchAll(/`(\/pve [^`]+)`/g)].map(([, line]) => line!)

export const buttonOf = ({ message }: ListedMessage, label: string) =>
  message.actions?.find((action) => action.label === label)

/**
 * Adds higher-level actions to a student's chat client. We only access the simulator to speed up its clock and wait.
 */
export function reader(student: ReturnType<CourseBot['student']>) {
  async function waitSimulatedSeconds(seconds: number) {
    const { clock } = (await student.sim()).cluster
    const endsAt = clock.now() + seconds
    await until(() => clock.now() > endsAt, 'the student to wait')
  }

  /** Sends a command and confirms it if asked. Returns the reply, which may be an error. */
  async function attempt(line: string) {
    ;(await student.sim()).cluster.clock.setSpeed(30)
    const card = await student.say(line)
    const mayConfirm = card.message.actions?.some(({ id }) => id === 'confirm')
    const answer = mayConfirm ? await student.click(card, 'confirm') : card

    // Allow for the time that a real student would take to read the reply.
    await waitSimulatedSeconds(15)
    if (/a minute to boot|un minuto en arrancar/.test(answer.message.text ?? '')) await waitSimulatedSeconds(45)
    return answer
  }

  return {
    ...student,
    attempt,
    waitSimulatedSeconds,
    press: (card: ListedMessage, label: string) => student.click(card, buttonOf(card, label)!.id),
    async run(...lines: string[]) {
      for (const line of lines) expect((await attempt(line)).message.error, line).toBeUndefined()
    },
    /** Repeats `learn check` until the goal is met, and returns that reply, which has the lesson's question. */
    async reachQuestion() {
      let missing: string | undefined
      return until(async () => {
        const checked = await student.say('learn check')
        missing = checked.message.text
        if (checked.message.state === 'ok') return checked

        await sleep(checkAgainMs)
        return undefined
      }, 'the check to pass').catch((cause) => {
        throw new Error(`the check still says: ${missing}`, { cause })
      })
    },
  }
}

export type Reader = ReturnType<typeof reader>
