/**
 * Routes forms and autocompletion either to the real clusters or to a student's simulated cluster.
 *
 * Typed messages and clicks go through the inbox queue, where the router makes that decision. But Slack and Discord
 * expect a dialog or a list of completions as the direct response to their request, so we have to make the same
 * decision here. Otherwise a student's form would offer the guests of a real cluster.
 */
import { type ArgumentHelp, argumentHelp } from '../../chat/discord/argument-help.ts'
import { Forms, type OpenForm } from '../../dialog/forms.ts'
import { guessCommand } from '../../dialog/resolver/guess-line.ts'
import { conversationOf, type LineOrigin } from '../../features/course/classroom/conversation.ts'
import { type NoteForm, noteForm } from '../../features/incidents/cards/incident-clicks.ts'
import type { Click, DispatchServices } from '../../orders/events.ts'
import { parseLine } from '../../syntax/parse-line.ts'
import { groupOf } from './answers.ts'
import type { Router } from './router.ts'

export type DialogForms = Pick<Forms, keyof Forms>
export type DialogNoteForm = NoteForm

/** Returns a copy of the event that appears to come from the student's own conversation. */
const inConversation = <T extends LineOrigin>(caller: T): T => ({ ...caller, target: conversationOf(caller.identity) })

/** Wraps `forms` so that a student's requests use their own cluster. */
export function routeForms(forms: Forms, services: DispatchServices, router: Router): DialogForms {
  async function findStudentForms(student: string): Promise<Forms | undefined> {
    const studentServices = await router.servicesOf(student)
    return studentServices && new Forms(studentServices)
  }

  async function findCardForms(key: string): Promise<Forms | undefined> {
    const student = (await services.outbox.find(key))?.student
    return student === undefined ? forms : findStudentForms(student)
  }

  async function prepareClick(click: Click): Promise<OpenForm | undefined> {
    const student = (await services.outbox.find(click.card))?.student
    if (student === undefined) return forms.prepare(click)
    return student === click.identity ? (await findStudentForms(student))?.prepare(inConversation(click)) : undefined
  }

  return {
    async prepare(event) {
      if ('action' in event) return prepareClick(event)

      const group = groupOf(guessCommand(parseLine(event.text, services.catalogue), services.catalogue))
      // Don't open a dialog directly for course commands. Their reply has a button that opens it.
      if (group === 'learn' || group === 'class') return undefined

      if (!(await router.isPractice(event))) return forms.prepare(event)
      return (await findStudentForms(event.identity))?.prepare(inConversation(event))
    },
    reopen: async (caller) => (await findCardForms(caller.card))?.reopen(caller),
    mayOpen: async (caller) => (await findCardForms(caller.card))?.mayOpen(caller) ?? false,
    check: async (card, sent) => (await findCardForms(card))?.check(card, sent) ?? {},
    choices: async (caller, field, typed) => (await findCardForms(caller.card))?.choices(caller, field, typed) ?? [],
    waits: async (card) => (await findCardForms(card))?.waits(card) ?? false,
  }
}

export function routeNoteForm(services: DispatchServices, router: Router): DialogNoteForm {
  return async (click) => {
    const student = (await services.outbox.find(click.card))?.student
    if (student === undefined) return noteForm(click, services)

    const studentServices = await router.servicesOf(student)
    return studentServices && noteForm(inConversation(click), studentServices)
  }
}

export function routeArgumentHelp(help: ArgumentHelp, router: Router): ArgumentHelp {
  async function chooseHelp(speaker: LineOrigin): Promise<ArgumentHelp | undefined> {
    if (!(await router.isPractice(speaker))) return help

    const studentServices = await router.servicesOf(speaker.identity)
    if (!studentServices) return undefined
    return argumentHelp({
      ...studentServices,
      languageOf: async (identity) => (await studentServices.preferences.language(identity)) ?? 'en',
    })
  }

  return {
    complete: async (request) => (await chooseHelp(request))?.complete(request) ?? [],
    missingFields: async (request) => (await chooseHelp(request))?.missingFields(request),
  }
}
