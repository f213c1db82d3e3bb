/**
 * The English and Spanish error messages for a failed login as root@pam. There are several for a second factor, because
 * the workaround depends on the job.
 */

const secondFactorEn = 'root@pam of {place} has a second factor, so Quorum cannot log in. Nothing was changed.'
const secondFactorEs =
  'root@pam de {place} tiene un segundo factor, así que Quorum no puede iniciar sesión. No se cambió nada.'

export const rootLoginErrorsEn = {
  'root-second-factor': { says: secondFactorEn, hint: 'pvecm add {member} --use_ssh   # on {host}, in a shell' },
  'second-factor-in-job': { says: secondFactorEn, hint: 'Do it by hand, as root on {place}: {shellLines}' },
  // This is only shown for errors stored by earlier releases, which have no `place` value.
  'restore-second-factor': {
    says: 'root@pam has a second factor.',
    hint: 'backup restore {vmid} backup:{id} --explain',
  },
  'root-login-second-factor': {
    says: secondFactorEn,
    hint: 'Remove `root:` of {cluster} from quorum.yaml and restart the worker: within 20 minutes, jobs give you lines to paste instead.',
  },
  'entered-root-password': {
    says: 'Wrong root password for {place}. Nothing was changed.',
    hint: 'job retry {job}   # asks for it again',
  },
} as const

export const rootLoginErrorsEs = {
  'root-second-factor': { says: secondFactorEs, hint: 'pvecm add {member} --use_ssh   # en {host}, en una consola' },
  'second-factor-in-job': { says: secondFactorEs, hint: 'Hazlo a mano, como root en {place}: {shellLines}' },
  'restore-second-factor': {
    says: 'root@pam tiene un segundo factor.',
    hint: 'backup restore {vmid} backup:{id} --explain',
  },
  'root-login-second-factor': {
    says: secondFactorEs,
    hint: 'Quita `root:` de {cluster} en quorum.yaml y reinicia el worker: en 20 minutos como máximo, los trabajos te darán líneas para pegar.',
  },
  'entered-root-password': {
    says: 'Contraseña de root incorrecta para {place}. No se cambió nada.',
    hint: 'job retry {job}   # la pide otra vez',
  },
} as const
