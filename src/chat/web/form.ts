/**
 * Defines the route from which the web chat's page gets a form's fields while the user fills it in. Unlike a click, it
 * answers at once and stores nothing.
 */
import type { Hono } from 'hono'
import type { Forms } from '../../dialog/forms.ts'
import { readBody, requests } from './requests.ts'
import type { SessionEnv } from './session.ts'

export interface FormPorts {
  forms?: Pick<Forms, 'reopen'> | undefined
}

const formRequest = requests.action.pick({ user: true, messageId: true, values: true })

/** Registers `POST /api/form`. Its response has no `fields` unless the form is open and belongs to the user. */
export function formRoute(app: Hono<SessionEnv>, { forms }: FormPorts): void {
  app.post('/api/form', async (c) => {
    const { user, messageId, values = {} } = await readBody(c, formRequest)
    const texts = Object.fromEntries(Object.entries(values).map(([name, value]) => [name, String(value)]))

    const form = await forms?.reopen({ card: messageId, identity: user, values: texts })
    return c.json({ fields: form?.fields })
  })
}
