/**
 * Plays one case of the advice test: it brings the simulator into a state, asks Quorum, does exactly what the card
 * says, and checks that the diagnosis no longer appears. The lines come from the card, never from the case.
 */
import { expect, onTestFinished } from 'vitest'
import type { Field, Message } from '../../src/core/message.ts'
import { moveGuest } from '../../src/simulator/model/replication.ts'
import { findLinesInProse } from '../../src/syntax/lines-in-prose.ts'
import { tokenize } from '../../src/syntax/parse.ts'
import { bodyText, visibleText } from '../card-text.ts'
import { catalogue } from '../commands/fixtures/harness.ts'
import type { TestSimOptions } from '../simulator/test-sim.ts'
import { AdviceSite } from './site.ts'

type Step = (site: AdviceSite) => unknown

export interface AdviceCase {
  /** Tells apart several cases of one diagnosis. */
  name?: string
  options?: TestSimOptions
  arrange: Step
  /** The line whose answer has the advice. The default is `why 100`. */
  ask?: string
  /** Follows the steps in the field of this name, and not the card's first advice. */
  field?: string
  /** What the card asks a person to do outside the chat, and how the simulator does it. */
  byHand?: { says: RegExp; act: Step }
  /** What the reader puts in place of the card's placeholder for a node. */
  fills?: { NODE: string }
  /** Set if the card only says to do that and ask again. The steps are then those of the second card. */
  asksAgain?: true
  /**
   * - `runs`: after the card's steps, the diagnosis no longer appears and the guest is running.
   * - `gone`: after the card's steps, the diagnosis no longer appears.
   * - `passes`: the card suggests no change, and the diagnosis goes away by itself.
   * - `stays`: the card states a fact, such as a past failure, and suggests no change.
   */
  ends: 'runs' | 'gone' | 'passes' | 'stays'
  /** Further checks of the card, before anything is done. */
  check?(card: Message, site: AdviceSite): unknown
}

/** Turns a text with placeholders into a pattern for any of its instances. */
export function toPattern(text: string): RegExp {
  const parts = text.split(/ ?\{\w+\}/).map((part) => RegExp.escape(part))
  return new RegExp(parts.join('.*'))
}

const isShellLine = (line: string): boolean => /^(?:mv|pct) /.test(line)
const findCommand = (line: string) => catalogue.findExact(tokenize(line))?.entry.command

/** Returns the card's lines and buttons that change something, in the order in which a reader meets them. */
function listSteps(card: Message, diagnosis: RegExp, field: string | undefined): string[] {
  const { fields = [], actions = [] } = card
  const isAboutDiagnosis = ({ name, value }: Field) =>
    name !== 'Otherwise' && (name !== 'Also' || diagnosis.test(value))
  const text = field
    ? fields.find(({ name }) => name === field)!.value
    : bodyText({ ...card, fields: fields.filter(isAboutDiagnosis) })

  // Splitting on a capture group leaves the prose at the even indexes and the code at the odd ones.
  const written = text
    .split('\n')
    .flatMap((row) => row.split(/`([^`]+)`/).map((part, index) => ({ part, isCode: index % 2 === 1 })))
    .flatMap(({ part, isCode }) =>
      isCode ? part.replace(/^\/pve /, '') : findLinesInProse(part, 'text', catalogue).map(({ line }) => line),
    )
  const lines = card.error?.commands ?? [...written, ...actions.flatMap(({ line }) => line ?? [])]
  // `anyway:true` overrides a refusal and repairs nothing, and a line with a placeholder is only an example.
  const changes = lines.filter(
    (line) =>
      isShellLine(line) || ((findCommand(line)?.risk ?? 'reads') !== 'reads' && !/anyway:true|:NAME/.test(line)),
  )
  return [...new Set(changes)]
}

/** Does to the simulator what a line in a node's shell does to Proxmox. */
function runInShell({ sim, config }: AdviceSite, line: string): void {
  const unlocked = /^pct unlock (\d+)$/.exec(line)?.[1]
  if (unlocked) return void delete config.guests.get(Number(unlocked))!.lock

  const move = /^mv \/etc\/pve\/nodes\/(\S+)\/(qemu-server|lxc)\/(\d+)\.conf \/etc\/pve\/nodes\/(\S+)\/\2\/$/.exec(line)
  const [, from, folder, vmid, to] = move!
  const guest = config.guests.get(Number(vmid))!
  expect([from, folder], line).toEqual([guest.node, guest.type === 'lxc' ? 'lxc' : 'qemu-server'])
  moveGuest(sim, config, guest, to!)
}

async function carryOut(site: AdviceSite, line: string, card: Message): Promise<void> {
  if (isShellLine(line)) {
    expect(visibleText(card)).toMatch(/shell/)
    runInShell(site, line)
  } else {
    const result = await site.type(line)
    expect(result.error, `${line}, from:\n${visibleText(card)}`).toBeUndefined()
    expect(result.state, `${line} only asked:\n${visibleText(result)}`).not.toBe('waiting')
  }
  // A person needs this long for the next line, and so does the cluster's list to show the change.
  await site.pass(12)
}

export async function followAdvice(diagnosis: RegExp, advice: AdviceCase): Promise<void> {
  const { ask = 'why 100', byHand, ends } = advice
  const site = await AdviceSite.open(advice.options)
  onTestFinished(() => site.harness.close())
  await advice.arrange(site)

  let card = await site.say(ask)
  const text = visibleText(card)
  expect(text).toMatch(diagnosis)
  await advice.check?.(card, site)

  let steps = listSteps(card, diagnosis, advice.field)
  if (ends === 'stays' || ends === 'passes') expect(steps, text).toEqual([])
  else if (!byHand) expect(steps, text).not.toEqual([])
  if (ends === 'stays') {
    // The card may point to commands that only read, and those have to answer too.
    for (const [, line] of text.matchAll(/`\/pve ([^`]+)`/g))
      expect((await site.say(line!)).error, line).toBeUndefined()
    return
  }

  if (byHand) {
    expect(text).toMatch(byHand.says)
    await byHand.act(site)
  }
  if (advice.asksAgain) {
    card = await site.say(ask)
    steps = listSteps(card, diagnosis, advice.field)
  }
  for (const line of steps) await carryOut(site, line.replace('NODE', advice.fills?.NODE ?? 'NODE'), card)
  await site.pass(400)

  const after = visibleText(await site.say(ask))
  expect(after, `after ${steps.join('; ')}`).not.toMatch(diagnosis)
  if (ends === 'runs') expect(site.process?.qmpstatus, `${text}\n\nand then\n\n${after}`).toBe('running')
}

/**
 * Runs the commands that a refusal of the line suggests, and checks that it no longer applies. A suggestion that opens
 * a form is left there, because the choice is the user's.
 */
export async function followRefusal(site: AdviceSite, line: string): Promise<void> {
  const card = await site.say(line)
  // These two commands only show a node's networks and updates.
  const steps = listSteps(card, /^/, undefined).filter((step) => !/^node (?:network|update-check) \S+$/.test(step))
  // The card says to wait for the job's last run, which the simulator doesn't have.
  if (card.error?.code === 'migrate-replication-removal') site.config.replication?.clear()

  const { node } = site.guest ?? {}
  for (const step of steps) {
    if (!isShellLine(step) && (await site.say(`${step} --explain`)).form) return
    await carryOut(site, step, card)
  }

  const hasMigrated = site.guest?.node !== node
  if (steps.length > 0 && !hasMigrated)
    expect((await site.say(line)).error?.says, `after ${steps.join('; ')}`).not.toBe(card.error?.says)
}
