/** Three processes of signup.mjs. They do not share their names. */
import target from './target.mjs';

export default { ...target, name: 'hash-replicas', services: { api: { ...target.services.api, replicas: 3 } } };
