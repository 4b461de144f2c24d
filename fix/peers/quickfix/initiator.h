// QuickFIX has no setting that turns TLS on: the program chooses the class of its initiator.
#pragma once

#define HAVE_SSL 1 // Debian's library has TLS, but its headers declare it only with this macro
#include <quickfix/SocketInitiator.h>
#include <quickfix/ThreadedSSLSocketInitiator.h>

#include <memory>

// NewInitiator returns an initiator that uses TLS if the settings name an authority. It does not
// use SSLSocketInitiator, which in QuickFIX 1.15.1 polls each refused connection for ever.
inline std::unique_ptr<FIX::Initiator> NewInitiator(FIX::Application& application, FIX::MessageStoreFactory& stores,
                                                    const FIX::SessionSettings& settings) {
  if (settings.get().has(FIX::CERT_AUTH_FILE)) {
    return std::make_unique<FIX::ThreadedSSLSocketInitiator>(application, stores, settings);
  }
  return std::make_unique<FIX::SocketInitiator>(application, stores, settings);
}
