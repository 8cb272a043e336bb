// Version 4 has a handshake only if the client has a name, a password, a database or a subscription.
import target from './target.mjs';

export default { ...target, environment: { ...target.environment, CLIENT_NAME: 'api' } };
