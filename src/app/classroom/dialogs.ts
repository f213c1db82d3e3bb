/** Slack and Discord ask for forms and completions before the inbox has the event, so these are routed here. */
import { type ArgumentHelp, argumentHelp } from '../../chat/discord/argument-help.ts'
import { Forms } from '../../core/cards/forms.ts'
import type { DispatchServices } from '../../core/events.ts'
import { conversationOf, type Speaker } from '../../features/course/classroom/conversation.ts'
import { type NoteForm, noteForm } from '../../features/incidents/cards/incident-clicks.ts'
import { groupOf } from './answers.ts'
import type { Router } from './router.ts'

export type DialogForms = Pick<Forms, keyof Forms>

const inConversation = <T extends Speaker>(asker: T): T => ({ ...asker, target: conversationOf(asker.identity) })

export function routeForms(forms: Forms, services: DispatchServices, router: Router): DialogForms {
  async function formsOfStudent(student: string): Promise<Forms | undefined> {
    const own = await router.servicesOf(student)
    return own && new Forms(own, own.clusters.get)
  }
  async function formsOfCard(key: string): Promise<Forms | undefined> {
    const student = (await services.outbox.find(key))?.student
    return student === undefined ? forms : formsOfStudent(student)
  }
  return {
    async prepare(said) {
      const group = groupOf(said.text, services)
      // The card of such a line has a button that opens the dialog.
      if (group === 'learn' || group === 'class') return undefined
      if (!(await router.isPractice(said))) return forms.prepare(said)
      return (await formsOfStudent(said.identity))?.prepare(inConversation(said))
    },
    reopen: async (asker) => (await formsOfCard(asker.card))?.reopen(asker),
    check: async (card, sent) => (await formsOfCard(card))?.check(card, sent) ?? {},
    choices: async (asker, field, typed) => (await formsOfCard(asker.card))?.choices(asker, field, typed) ?? [],
    waits: async (card) => (await formsOfCard(card))?.waits(card) ?? false,
  }
}

export function routeNoteForm(services: DispatchServices, router: Router): NoteForm {
  return async (click) => {
    const student = (await services.outbox.find(click.card))?.student
    if (student === undefined) return noteForm(click, services)
    const own = await router.servicesOf(student)
    return own && noteForm(inConversation(click), own)
  }
}

export function routeArgumentHelp(help: ArgumentHelp, router: Router): ArgumentHelp {
  async function helpFor(speaker: Speaker): Promise<ArgumentHelp | undefined> {
    if (!(await router.isPractice(speaker))) return help
    const own = await router.servicesOf(speaker.identity)
    if (!own) return undefined
    return argumentHelp({
      ...own,
      proxmox: own.clusters.get,
      languageOf: async (identity) => (await own.preferences.language(identity)) ?? 'en',
    })
  }
  return {
    complete: async (ask) => (await helpFor(ask))?.complete(ask) ?? [],
    missingFields: async (ask) => (await helpFor(ask))?.missingFields(ask),
  }
}
