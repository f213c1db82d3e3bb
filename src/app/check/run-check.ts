/**
 * Runs `quorum check`, a one-off, read-only health check of a Proxmox cluster. It connects, reads the cluster, and
 * prints either the report or the reason why it failed.
 */
import type { Language } from '../../core/language.ts'
import { isOld } from '../../features/doctor/cluster-checks.ts'
import type { Proxmox } from '../../proxmox/port.ts'
import { CliError } from '../cli-error.ts'
import { type AccessContext, type AccessFlags, refuseWith } from '../wizard/context.ts'
import { createFlagDialog } from '../wizard/dialog.ts'
import { textsIn } from '../wizard/texts.ts'
import { connectReadOnly } from './connect.ts'
import { formatResult, toTerminalText } from './format.ts'
import { type ClusterSurvey, surveyCluster } from './read-cluster.ts'
import { type CheckReport, exitCodes, judgeCluster } from './result.ts'
import { accessTexts, texts } from './texts.ts'

export interface CheckFlags extends AccessFlags {
  json?: boolean
}

/** Runs the check and returns the process's exit code. */
export async function runCheck(address: string | undefined, flags: CheckFlags): Promise<number> {
  const { language, json } = flags
  const translate = textsIn(language, accessTexts[language])
  const { stdin: input, stderr: output } = process

  // In non-interactive mode, collect the certificate details and only print them with an error, so that a successful
  // run leaves stderr empty.
  const notes: string[] = []
  const canAsk = input.isTTY && output.isTTY && !flags.yes
  const dialog = canAsk
    ? (await import('../wizard/terminal-dialog.ts')).openTerminalDialog(translate, { input, output })
    : createFlagDialog(translate, (note) => notes.push(note))

  try {
    const context = { flags, dialog, translate }
    const proxmox = await connectReadOnly(address, context)
    const result = await checkCluster(proxmox, context).finally(() => proxmox.close())
    console.log(json ? JSON.stringify(result, null, 2) : await formatAsText(result, language))
    return exitCodes[result.result]
  } catch (error) {
    const cause = error instanceof Error ? error.message : String(error)
    // Without `--fingerprint` or `--ca`, show the certificate's details too, since the user may need them to confirm
    // it.
    const hasNoTrustFlag = !flags.fingerprint && !flags.ca
    const messages = hasNoTrustFlag ? [...notes, cause] : [cause]
    console.error(toTerminalText(messages.flatMap((text) => text.split('\n'))))
    if (json) console.log(JSON.stringify({ result: 'failed', error: cause }, null, 2))
    return exitCodes.failed
  }
}

/** How long Proxmox can take to respond before we tell the user that we're waiting. */
const noteAfterMs = 1200

async function checkCluster(
  proxmox: Proxmox,
  { flags, translate }: AccessContext & { flags: CheckFlags },
): Promise<CheckReport> {
  const { language, json } = flags
  // A `catch` handler that rethrows a failed request as a `CliError`.
  const explain = refuseWith(translate, 'proxmoxFailed')
  const note = process.stderr.isTTY ? setTimeout(() => console.error(texts[language].waiting), noteAfterMs) : undefined
  const version = await proxmox
    .version()
    .catch(explain)
    .finally(() => clearTimeout(note))
  if (isOld(version)) throw new CliError(translate('versionOld', { version: version.version }))

  const read = process.stderr.isTTY ? readWithBar(proxmox, language) : surveyCluster(proxmox, () => {})
  const survey = await read.catch(explain)
  const locale = { language, tz: Intl.DateTimeFormat().resolvedOptions().timeZone }
  // A monitor that reads the JSON or the piped text needs an entry for each finding, with its own subject.
  const grouping = process.stdout.isTTY && !json ? 'by-cause' : 'none'
  return judgeCluster(survey, version.version, locale, grouping)
}

async function readWithBar(proxmox: Proxmox, language: Language): Promise<ClusterSurvey> {
  const { progress } = await import('@clack/prompts')
  const { cancelled, reading } = texts[language]
  // Exit as failed if interrupted. On Ctrl-C the library exits with 0, which would mean a healthy cluster, and on a
  // signal it keeps running.
  const exitAsFailed = (): never => process.exit(exitCodes.failed)
  const bar = progress({ output: process.stderr, max: 1, size: 30, cancelMessage: cancelled, onCancel: exitAsFailed })

  let shownShare = 0
  bar.start(reading)
  process.once('exit', exitAsFailed)
  try {
    return await surveyCluster(proxmox, (share) => {
      bar.advance(share - shownShare)
      shownShare = share
    })
  } finally {
    bar.clear()
    process.off('exit', exitAsFailed)
  }
}

async function formatAsText(result: CheckReport, language: Language): Promise<string> {
  const lines = toTerminalText(formatResult(result, language))
  if (language === 'en' || result.findings.length === 0) return lines

  // Translate the chat commands in the text to Spanish. This needs all commands, which are slow to load.
  const [{ loadCatalogue }, { spellMessage }] = await Promise.all([
    import('../runtime.ts'),
    import('../../syntax/spell-message.ts'),
  ])
  // `spellMessage` only takes chat messages, so wrap the text in one.
  return spellMessage({ title: '', state: 'info', text: lines }, language, await loadCatalogue()).text ?? lines
}
