/**
 * Defines the error responses of the web chat's API.
 *
 * Each response is JSON with a stable `code`, a description (`says`) and a suggested next step (`hint`), in the
 * browser's language. Unexpected errors are logged, and their response has the ID of the log entry instead of details.
 */

import type { Context } from 'hono'
import type { Unavailable, UserError } from '../../core/errors.ts'
import { acceptLanguage, defineTexts, interpolateUnchecked, pickLanguage } from '../../core/language.ts'
import type { Values } from '../../core/placeholders.ts'
import { en } from '../../text/en.ts'
import { es } from '../../text/es.ts'

const strings = defineTexts({ en, es })

/** The HTTP status for each error code, and a `[description, hint]` pair per language. */
const faults = {
  'sign-in': {
    status: 401,
    en: [
      'Nobody is signed in here.',
      'Ask the person who runs Quorum for a sign-in link. They make it with: quorum web-login NAME',
    ],
    es: [
      'Aquí nadie ha iniciado sesión.',
      'Pide un enlace de acceso a quien administra Quorum. Se genera con: quorum web-login NAME',
    ],
  },
  'no-role': {
    status: 403,
    en: ['{identity} has no role in #{channel}.', 'To see who can give you one, type: whoami'],
    es: ['{identity} no tiene ningún rol en #{channel}.', 'Para saber quién puede darte uno, escribe: whoami'],
  },
  'not-your-channel': {
    status: 403,
    en: ['You cannot write in #{channel}.', 'Open "My course" in the menu.'],
    es: ['No puedes escribir en #{channel}.', 'Abre "Mi curso" en el menú.'],
  },
  'not-your-messages': {
    status: 403,
    en: ['Only {name} writes in the direct messages of {name}.', 'Use a channel, or type: page {name}'],
    es: ['Solo {name} escribe en los mensajes directos de {name}.', 'Usa un canal o escribe: page {name}'],
  },
  'too-many-channels': {
    status: 409,
    en: [
      '#{channel} was not created: the chat has reached its limit of {max} channels.',
      'Write in an existing channel, or ask an admin to add this one to channels in quorum.yaml.',
    ],
    es: [
      'No se creó #{channel}: el chat llegó a su límite de {max} canales.',
      'Escribe en un canal existente o pide a un administrador que agregue este a channels en quorum.yaml.',
    ],
  },
  'not-a-teacher': {
    status: 403,
    en: ['Only teachers see the whole class.', '/pve learn progress'],
    es: ['Solo los docentes ven toda la clase.', '/pve learn progress'],
  },
  'unknown-student': {
    status: 404,
    en: ['The class has no such student.', '/pve class progress'],
    es: ['En la clase no está ese estudiante.', '/pve class progress'],
  },
  'not-started': {
    status: 409,
    en: ['You have no practice cluster yet.', '/pve learn start'],
    es: ['Aún no tienes un clúster de práctica.', '/pve learn start'],
  },
  'class-elsewhere': {
    status: 503,
    en: ['This bot process does not run the course.', 'Wait ten seconds, or open the chat of the other process.'],
    es: ['Este proceso del bot no ejecuta el curso.', 'Espera diez segundos o abre el chat del otro proceso.'],
  },
  'wrong-host': {
    status: 403,
    en: ['This chat is not served as {name}.', 'Open it by its own address.'],
    es: ['Este chat no se ofrece como {name}.', 'Ábrelo con su propia dirección.'],
  },
  'wrong-origin': {
    status: 403,
    en: ['The request comes from the page of another site.', 'Open the chat itself.'],
    es: ['La solicitud viene de la página de otro sitio.', 'Abre el chat directamente.'],
  },
  'unknown-message': {
    status: 404,
    en: ['This message does not exist.', 'Reload the page, then try again.'],
    es: ['Este mensaje no existe.', 'Recarga la página e inténtalo otra vez.'],
  },
  'not-found': {
    status: 404,
    en: ['There is nothing at this address.', 'GET /'],
    es: ['No hay nada en esta dirección.', 'GET /'],
  },
  'too-large': {
    status: 413,
    en: ['The request is larger than 64 KiB.', 'Send a shorter text.'],
    es: ['La solicitud tiene más de 64 KiB.', 'Envía un texto más corto.'],
  },
  'not-json': {
    status: 415,
    en: ['The body must be application/json.', 'Set the header content-type: application/json'],
    es: ['El cuerpo debe ser application/json.', 'Define la cabecera content-type: application/json'],
  },
  'bad-json': {
    status: 400,
    en: ['The body is not JSON.', 'Send {"user": …, "channel": …, "text": …}'],
    es: ['El cuerpo no es JSON.', 'Envía {"user": …, "channel": …, "text": …}'],
  },
  'bad-request': {
    status: 400,
    en: ['{where}: {issue}', 'Correct {where} and send it again.'],
    es: ['{where}: {issue}', 'Corrige {where} y envíalo otra vez.'],
  },
  'lab-gone': {
    status: 503,
    en: ['The simulated cluster does not answer.', 'npm run lab'],
    es: ['El clúster simulado no responde.', 'npm run lab'],
  },
} as const

/** An expected error that a route throws. `values` fills the `{placeholders}` in its description and hint. */
export class ApiFault extends Error {
  readonly code: keyof typeof faults
  readonly values: Values

  constructor(code: keyof typeof faults, values: Values = {}) {
    super(code)
    this.code = code
    this.values = values
  }
}

export interface FaultPorts {
  /** Converts a known error to a user-facing one. Returns `undefined` for any other error, which indicates a bug. */
  explain(error: unknown): UserError | Unavailable | undefined
  /** Logs an unexpected error and returns the ID of the log entry. */
  report(error: unknown, about: Record<string, unknown>): string
}

export const webLocales = (c: Context): string[] => acceptLanguage(c.req.header('accept-language'))

/**
 * Builds the error response in the user's language. Apart from an `ApiFault`, the status is 503 if Redis is
 * unreachable, and 500 for anything else.
 */
export function respondWithError(error: unknown, c: Context, { explain, report }: FaultPorts): Response {
  const language = pickLanguage(...webLocales(c)) ?? 'en'
  const sendError = (code: string, texts: readonly [string, string], values: Values, status: number) => {
    const [says, hint] = texts.map((text) => interpolateUnchecked(text, values))
    // The cast is only for Hono's types, which don't accept a plain `number` as a status.
    return c.json({ error: { code, says, hint } }, status as 400)
  }

  if (error instanceof ApiFault) {
    const fault = faults[error.code]
    return sendError(error.code, fault[language], error.values, fault.status)
  }

  const code = explain(error)?.code === 'redis-gone' ? 'redis-gone' : 'internal'
  const { says, hint } = strings[language].errors[code]
  const incident = code === 'internal' ? report(error, { path: c.req.path }) : ''
  return sendError(code, [says, hint], { incident }, code === 'internal' ? 500 : 503)
}
