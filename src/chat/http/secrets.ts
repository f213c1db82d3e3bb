/**
 * The web page on which a user gives Quorum a secret, such as a password that a job needs.
 *
 * Slack or Discord would store a secret that was typed there. So the chat only shows a one-time link and a code, and
 * the secret goes straight from the browser to the bot. This file has the form and its HTTP checks. `SecretPorts.box`
 * verifies the code, counts the attempts and stores the secret.
 */
import { type Context, Hono } from 'hono'
import { bodyLimit } from 'hono/body-limit'
import { acceptLanguage, defineTexts, interpolate, type Language, pickLanguage } from '../../core/language.ts'
import type { Log } from '../../core/log.ts'
import { en } from '../../text/en.ts'
import { es } from '../../text/es.ts'
import { isOurHost, isOurOrigin } from './origin.ts'
import { escapeHtml, plainPage, plainPageHeaders } from './plain-page.ts'

const maxBodyBytes = 32 * 1024

const texts = defineTexts({ en: en.pages, es: es.pages })

interface SecretRequest {
  label: string
  job?: string
  step?: string
  language: Language
}

interface SecretPorts {
  box: {
    /** Returns the open request for `handle`, the random part of the link. */
    findPrompt(handle: string): Promise<SecretRequest | undefined>
    /**
     * Submits a secret. Returns `unfit` if it isn't acceptable (too long, for example), `triesLeft` if the code is
     * wrong, and `gone` if the request has ended or no tries are left.
     */
    give(handle: string, code: string, secret: string): Promise<'given' | 'gone' | 'unfit' | { triesLeft: number }>
  }
  publicUrl: string
  /** The maximum length of a secret, for the error message. */
  longest: number
  log: Pick<Log, 'error'>
}

/**
 * Creates the routes for the one-time link, where a user enters a secret and the six-digit code from the chat. Opening
 * the link doesn't use it up, because chat platforms open links to build previews.
 */
export function secretPages(ports: SecretPorts): Hono {
  const app = new Hono()
  app.use('/secret/*', async (c, next) => refuseOtherSites(c, ports.publicUrl, next))
  app.use('/secret/*', bodyLimit({ maxSize: maxBodyBytes, onError: (c) => c.text('', 413) }))

  app.get('/secret/:handle', async (c) => {
    const request = await ports.box.findPrompt(c.req.param('handle'))
    return request ? sendPage(c, 200, request.language, buildFormPage(request)) : sendGonePage(c)
  })

  app.post('/secret/:handle', async (c) => {
    const handle = c.req.param('handle')
    const request = await ports.box.findPrompt(handle)
    if (!request) return sendGonePage(c)

    const { code, secret } = await c.req.parseBody()
    const result = await ports.box.give(handle, asText(code).replaceAll(/\s/g, ''), asText(secret))

    const strings = texts[request.language]
    if (result === 'gone') return sendGonePage(c)
    if (result === 'given') {
      return sendPage(c, 200, request.language, {
        title: strings.given,
        body: `<p>${escapeHtml(strings.givenText)}</p>`,
      })
    }

    if (result === 'unfit')
      return sendPage(
        c,
        422,
        request.language,
        buildFormPage(request, interpolate(strings.unfit, { most: ports.longest })),
      )
    return sendPage(
      c,
      403,
      request.language,
      buildFormPage(request, interpolate(strings.wrongCode, { left: result.triesLeft })),
    )
  })

  app.onError((error, c) => {
    // Only log the error's name, because the path contains the link's handle and the body contains the secret.
    ports.log.error({ error: error.name }, 'a secret could not be received')
    return c.text('503', 503, { 'cache-control': 'no-store' })
  })

  return app
}

/**
 * Rejects requests from other sites. Because of `no-referrer`, browsers send `Origin: null` even for our own form, so
 * we also check `Sec-Fetch-Site`.
 */
async function refuseOtherSites(
  c: Context,
  publicUrl: string,
  next: () => Promise<void>,
): Promise<Response | undefined> {
  const host = c.req.header('host') ?? ''
  const origin = c.req.header('origin')

  const isForeignOrigin = origin !== undefined && origin !== 'null' && !isOurOrigin(origin, host, publicUrl)
  const isCrossSiteWrite =
    c.req.method !== 'GET' && /^(cross-site|same-site)$/.test(c.req.header('sec-fetch-site') ?? '')
  if (!isOurHost(host, publicUrl) || isForeignOrigin || isCrossSiteWrite)
    return c.text('403', 403, { 'cache-control': 'no-store' })

  await next()
  return undefined
}

const asText = (value: unknown): string => (typeof value === 'string' ? value : '')

interface Page {
  title: string
  body: string
}

function sendPage(c: Context, status: 200 | 403 | 404 | 422, language: Language, page: Page): Response {
  return c.body(plainPage({ language, ...page }), status, { ...plainPageHeaders, 'referrer-policy': 'no-referrer' })
}

function sendGonePage(c: Context): Response {
  const language = pickLanguage(...acceptLanguage(c.req.header('accept-language'))) ?? 'en'
  const strings = texts[language]
  return sendPage(c, 404, language, {
    title: strings.requestGone,
    body: `<p>${escapeHtml(strings.requestGoneHint)}</p>`,
  })
}

function buildFormPage(request: SecretRequest, errorText?: string): Page {
  const strings = texts[request.language]
  const { job, step = '' } = request

  const lines = [
    errorText === undefined ? '' : `<p role="alert">${escapeHtml(errorText)}</p>`,
    `<p>${escapeHtml(interpolate(strings.handOverAsk, { label: request.label }))}</p>`,
    job === undefined ? '' : `<p>${escapeHtml(interpolate(strings.handOverJob, { job, step }))}</p>`,
    `<p>${escapeHtml(strings.handOverNote)}</p>`,
    '<form method="post" autocomplete="off">',
    `<label for="code">${escapeHtml(strings.code)}</label>`,
    '<input id="code" name="code" required inputmode="numeric" autocomplete="off" maxlength="12" aria-describedby="code-note">',
    `<p class="note" id="code-note">${escapeHtml(strings.codeNote)}</p>`,
    `<label for="secret">${escapeHtml(strings.secret)}</label>`,
    '<input id="secret" name="secret" type="password" required autocomplete="off" spellcheck="false">',
    `<button type="submit">${escapeHtml(strings.send)}</button>`,
    '</form>',
  ]
  return { title: strings.handOver, body: lines.filter((line) => line !== '').join('\n') }
}
