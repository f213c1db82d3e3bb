import { translateErrors } from '../../core/translate.ts'
import { accessErrorsEn } from './access-en.ts'

export const accessErrorsEs = translateErrors(accessErrorsEn, {
  'access-who': 'Usuario, grupo o token desconocido: «{given}». Conocidos: {near}.',
  'access-path': {
    says: '«{given}» no es una ruta del control de acceso de Proxmox.',
    hint: 'access list path:/vms/100   # o /, /pool/NOMBRE, /nodes/NOMBRE, /storage/NOMBRE',
  },
  'access-absent': { says: '{what} no existe, así que un rol ahí no tendría efecto.', hint: 'status   # lo que hay' },
  'access-role': 'Rol desconocido: «{given}». Conocidos: {roles}.',
  'access-ours': '{who} es de Quorum: esto cambia lo que el bot puede hacer ({own}). Confírmalo con ours:yes.',
  'access-everything':
    'El rol {role} en {path} da a {who} el control total del clúster, incluso para dar permisos a cualquiera.',
  'access-wish': 'Valor desconocido para may: «{given}». Usa {wishes}, un comando de Quorum o un grupo de comandos.',
  'access-wish-elsewhere': '«{given}» necesita permisos en otras rutas que {path}: {wanted}.',
  'no-access-token': {
    says: 'No hay un token para administrar accesos configurado para {cluster}.',
    hint: 'Bajo clusters: tokens: { access: { id: quorum-access@pve!access, secret: … } }   # docs/reference/least-privilege.md lo crea',
  },
  'unknown-realm': 'Dominio de autenticación desconocido: «{given}». Conocidos: {realms}.',
  'realm-kind': 'El dominio {realm} es de tipo {type}. Solo se pueden sincronizar Active Directory (ad) y LDAP (ldap).',
  'realm-login': {
    says: 'El servidor de directorio {server} rechazó la cuenta {bind} o su contraseña.',
    hint: 'access realm add {realm} …   # pide la contraseña otra vez',
  },
  'realm-silent': {
    says: 'El servidor de directorio {server} no responde.',
    hint: 'nc -zv {server} 636   # en una consola de un nodo; 389 con mode:ldap',
  },
})
