/** The key and the certificate of a host, an operator or a site: invitations, their files, and the calls that enroll and renew. */
@NullMarked
package dev.rollcall.agent.storeclient.identity;

import org.jspecify.annotations.NullMarked;
