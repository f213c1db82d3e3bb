/** The steps of `quorum check`: connect, read the cluster, and print the result or the reason why there is none. */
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

/** Returns the exit code. */
export async function runCheck(address: string | undefined, flags: CheckFlags): Promise<number> {
  const { language, json } = flags
  const translate = textsIn(language, accessTexts[language])
  const { stdin: input, stderr: output } = process

  // Without questions, the certificate is shown only with an error, so that a good run leaves standard error empty.
  const notes: string[] = []
  const canAsk = input.isTTY && output.isTTY && !flags.yes
  const dialog = canAsk
    ? (await import('../wizard/terminal-dialog.ts')).openTerminalDialog(translate, { input, output })
    : createFlagDialog(translate, (note) => notes.push(note))

  try {
    const context = { flags, dialog, translate }
    const proxmox = await connectReadOnly(address, context)
    const result = await checkCluster(proxmox, context).finally(() => proxmox.close())
    console.log(json ? JSON.stringify(result, null, 2) : await formatForPerson(result, language))
    return exitCodes[result.result]
  } catch (error) {
    const cause = error instanceof Error ? error.message : String(error)
    const isTrustOpen = !flags.fingerprint && !flags.ca
    console.error(toTerminalText([...(isTrustOpen ? notes : []), cause].flatMap((text) => text.split('\n'))))
    if (json) console.log(JSON.stringify({ result: 'failed', error: cause }, null, 2))
    return exitCodes.failed
  }
}

const noteAfterMs = 1200

async function checkCluster(
  proxmox: Proxmox,
  { flags, translate }: AccessContext & { flags: CheckFlags },
): Promise<CheckReport> {
  const { language, json } = flags
  const explain = refuseWith(translate, 'proxmoxFailed')
  const note = process.stderr.isTTY ? setTimeout(() => console.error(texts[language].waiting), noteAfterMs) : undefined
  const version = await proxmox
    .version()
    .catch(explain)
    .finally(() => clearTimeout(note))
  if (isOld(version)) throw new CliError(translate('versionOld', { version: version.version }))

  const read = process.stderr.isTTY ? readWithBar(proxmox, language) : surveyCluster(proxmox, () => {})
  const reading = await read.catch(explain)
  const locale = { language, tz: Intl.DateTimeFormat().resolvedOptions().timeZone }
  return judgeCluster(reading, version.version, locale, process.stdout.isTTY && !json ? 'terminal' : 'program')
}

async function readWithBar(proxmox: Proxmox, language: Language): Promise<ClusterSurvey> {
  const { progress } = await import('@clack/prompts')
  const { cancelled, reading } = texts[language]
  // At Ctrl-C the library ends the process with 0, which would mean a sound cluster, and at a signal it goes on.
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

async function formatForPerson(result: CheckReport, language: Language): Promise<string> {
  const lines = toTerminalText(formatResult(result, language))
  if (language === 'en' || result.findings.length === 0) return lines

  // Spelling the chat commands in Spanish takes all commands, which are slow to load.
  const [{ loadCatalogue }, { spellMessage }] = await Promise.all([
    import('../runtime.ts'),
    import('../../syntax/spell-message.ts'),
  ])
  return spellMessage({ title: '', state: 'info', text: lines }, language, await loadCatalogue()).text ?? lines
}
